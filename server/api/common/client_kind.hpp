#pragma once

#include <string_view>

#include "server/api/http/http.hpp"

namespace muster::api {

/// What a request shows of the program that has sent it. These are guesses, and a client can fake them, so they must
/// never grant a right. Each API decides what follows from them.
struct ClientKind {
  bool browser = false;
  bool script = false;  ///< a browser or a common tool for scripts; neither would go to another node
  bool bare = false;    ///< it has no name and accepts no gzip, unlike all of Eureka's clients
  bool java_url_connection = false;
  bool apache_http_client = false;  ///< the default of Spring Cloud Netflix
  bool java = false;                ///< any of the transports of Netflix's Eureka client and of Spring
  bool steeltoe = false;
  bool eureka_js_client = false;
  bool py_eureka_client = false;
  bool async_python = false;  ///< a library that programs give to py-eureka-client in place of its own
  bool proxied = false;       ///< a header shows that a proxy has passed the request on
  bool nacos_java = false;
  bool nacos_java_2_0_or_2_1 = false;
  bool nacos_go = false;
  bool nacos_python = false;
};

/// Searches the headers several times, so keep it off the usual path of heartbeats and registrations.
ClientKind client_kind(const Request& request);
/// The part that follows from a name alone: a `User-Agent`, or the version in the setup of a Nacos connection.
ClientKind client_kind(std::string_view name);

}  // namespace muster::api

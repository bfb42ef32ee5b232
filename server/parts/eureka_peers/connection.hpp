#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "proto/eureka/service_url.hpp"
#include "proto/http/client.hpp"
#include "server/parts/interface/part.hpp"

namespace muster::parts::eureka_peers {

using muster::eureka::ServiceUrl;
using Authorities = std::shared_ptr<boost::asio::ssl::context>;

/// Reads a PEM file, or uses the system's certificates if the path is empty. Returns a sentence if that fails.
std::variant<Authorities, std::string> load_authorities(const std::string& path);

/// Sends requests to one Java server, one at a time, with the password of its URL.
class Connection {
 public:
  struct Call {
    std::string path;   ///< follows that of the URL
    std::string batch;  ///< to post; if it is empty, the method is GET
    std::chrono::seconds timeout{0};
    std::size_t body_bytes_max = 0;  ///< of the response
  };
  using Done = std::function<void(http::Response)>;

  /// The references must outlive this object. `url` may change its password.
  Connection(const Surroundings& surroundings, const ServiceUrl& url);
  /// Ends the running call without calling its `done`.
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Call it before the first request to an HTTPS URL.
  void trust(Authorities authorities);
  /// Calls `done` once, in a later turn of the loop. Precondition: no call is running.
  void send(Call call, Done done);
  void disconnect();
  /// The IP addresses of the server, as they were last resolved.
  const std::vector<std::string>& addresses() const { return addresses_; }
  /// The caller for instances that this node fetches from the server.
  core::CallerPtr caller(std::string_view gateway) const;

  /// Describes a response whose status is not 200, or the lack of one, with advice for the operator.
  static std::string problem_of(const http::Response& response);
  /// Whether the response, or the lack of one, shows that the URL, the password or a certificate is wrong.
  static bool is_refusal(const http::Response& response);

 private:
  struct State;
  static boost::asio::awaitable<void> exchange(std::shared_ptr<State> state);
  void note_addresses(const http::Response& response);

  const Surroundings& surroundings_;
  const ServiceUrl& url_;
  const std::shared_ptr<State> state_;  ///< a running call shares it
  std::vector<std::string> addresses_;
};

}  // namespace muster::parts::eureka_peers

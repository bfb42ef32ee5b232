#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/error.hpp"

// Reads the documents of Kubernetes' API. A `root` is `/NAMESPACE`, or `all_namespaces`.
namespace muster::sync::kubernetes {

inline constexpr const char* all_namespaces = "/*";

enum class Kind {
  slice,    ///< An EndpointSlice. Kubernetes gives it the labels of its Service.
  service,  ///< Its records are those of its load balancer.
};

/// What the label `muster/address` says.
enum class Address { pod, balancer, invalid };

/// In the order of preference.
enum class Family { ipv4, ipv6, name };

/// Values of `EntryLayout`, by key.
using Records = std::map<std::string, std::string>;

/// What a link needs of an object.
struct Object {
  Kind kind = Kind::slice;
  std::string name = {};     ///< `NAMESPACE/NAME`.
  std::string service = {};  ///< `NAMESPACE/NAME` of its Service.
  Address address = Address::pod;
  Records records = {};
  Family family = Family::ipv4;       ///< Of a slice.
  bool has_ready_pod = false;         ///< Of a slice.
  Records records_without_pods = {};  ///< Of a Service, for the time in which no pod is ready.
};

struct Page {
  std::vector<Object> objects = {};
  std::string version = {};
  std::string next = {};  ///< The token `continue`. Empty on the last page.
};

struct Event {
  enum class Type { changed, deleted, bookmark, expired };

  Type type = Type::bookmark;
  Object object = {};
  std::string version = {};
};

/// Returns the path and the query that select the objects to import.
std::string route_of(Kind kind, const std::string& root);
Result<Page> read_page(Kind kind, const std::string& root, const std::string& body);
/// Reads one line of a watch.
Result<Event> read_watch_line(Kind kind, const std::string& root, std::string_view line);
/// Returns the explanation in the body of a refusal, shortened for the log.
std::string message_in(const std::string& body);

}  // namespace muster::sync::kubernetes

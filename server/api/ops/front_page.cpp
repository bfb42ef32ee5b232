#include "server/api/ops/front_page.hpp"

namespace muster::api::ops {
namespace {

/// Whether the text has only characters of a host and port. Other characters could be dangerous, since users paste the
/// commands of this page into a shell.
bool is_plain(std::string_view host) {
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]";
  constexpr std::size_t host_bytes_max = 255;
  return !host.empty() && host.size() <= host_bytes_max && host.find_first_not_of(plain) == std::string_view::npos;
}

constexpr std::string_view text = R"(muster: a service registry.

Register an instance of a service, renew it, find it, remove it:

  curl -X PUT    http://HOST/v1/services/demo/instances/a -d '{"port": 8080}'
  curl -X PUT    http://HOST/v1/services/demo/instances/a/renew
  curl           http://HOST/v1/services/demo
  curl -X DELETE http://HOST/v1/services/demo/instances/a

/ui/                    the console, for a browser
/v1/services            all services, and how many instances each has
/v1/services/{service}  its instances; ?status=UP&zone=a&meta.version=2 filters them
/v1/instances           a search in all services; ?q=10.0.0.7, ?health=failing or ?drained=true
/v1/summary             how many instances are in which state, and which services are in trouble
/v1/whoami              your identity and roles
/v1/watch               a stream of changes, for curl -N or a browser's EventSource; ?service=demo selects services
/v1/events              the latest changes, and their causes
/v1/watchers            who watches a service; needs ?service=demo
/v1/overrides           statuses that operators set for instances that are not registered now
/v1/self-preservation   instances that stay listed although they stopped renewing, and why
/v1/peers               the other nodes of the cluster, and whether they are reachable
/v1/diff                whether the other nodes have the same registry
/v1/alerts              what needs attention, and what to do about it
/v1/snapshot            a backup of the registry; `muster snapshot save` writes it to a file
/v1/node                this node and its configuration
/eureka/                for Eureka clients: serviceUrl.defaultZone = http://HOST/eureka/
/openapi.json           the description of the native API, for programs
/healthz /readyz        whether the process is alive, and whether it is ready
/metrics                for Prometheus
)";

}  // namespace

std::string front_page(std::string_view host, bool secure) {
  constexpr std::string_view mark = "://HOST";
  if (!is_plain(host)) host = "127.0.0.1:8761";
  std::string page;
  std::string_view rest = text;
  for (auto place = rest.find(mark); place != std::string_view::npos; place = rest.find(mark)) {
    page.append(rest.substr(0, place)).append(secure ? "s://" : "://").append(host);
    rest.remove_prefix(place + mark.size());
  }
  return page.append(rest);
}

}  // namespace muster::api::ops

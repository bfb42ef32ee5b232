#include "server/api/access/registration_paths.hpp"

#include <array>
#include <functional>
#include <string>
#include <string_view>

#include "proto/model/service_name.hpp"
#include "server/api/http/routes.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api {
namespace {

struct RegistrationPath {
  Method method = Method::put;
  PathPattern path;
};

constexpr auto registration_paths = std::to_array<RegistrationPath>({
    {Method::put, "/v1/services/{service}/instances/{id}"},
    {Method::post, "/v1/services/{service}/instances"},
    {Method::post, "/eureka/apps/{service}"},
    {Method::post, "/eureka/{version}/apps/{service}"},
    {Method::put, "/v1/agent/service/register"},
    {Method::put, "/v1/catalog/register"},
    {Method::post, "/nacos/{version}/ns/instance"},
    {Method::post, "/nacos/v3/{role}/ns/instance"},
});

}  // namespace

std::optional<core::Key> registration_in(const Request& head) {
  const std::optional<Target> target = parse_target(head.target);
  if (!target || target->parameter("dry_run").value_or("false") != "false") return std::nullopt;
  for (const RegistrationPath& each : registration_paths) {
    if (each.method != head.method || !each.path.matches(target->segments, std::equal_to<>())) continue;
    const auto name = [&](std::string_view part) {
      const auto at = each.path.find(part);
      return at ? percent_decode(target->segments[*at]).value_or("") : std::string();
    };
    return core::Key{model::service_key(name("{service}")), name("{id}")};
  }
  return std::nullopt;
}

}  // namespace muster::api

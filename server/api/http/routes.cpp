#include "server/api/http/routes.hpp"

namespace muster::api {

std::vector<std::string_view> with_implied_methods(Methods methods) {
  constexpr std::string_view names[] = {"GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"};
  static_assert(static_cast<std::size_t>(Method::options) + 1 == std::size(names));
  methods.set(static_cast<std::size_t>(Method::head), methods.test(static_cast<std::size_t>(Method::get)));
  methods.set(static_cast<std::size_t>(Method::options));
  std::vector<std::string_view> out;
  for (std::size_t method = 0; method < std::size(names); ++method)
    if (methods.test(method)) out.push_back(names[method]);
  return out;
}

std::string allow_header(const std::vector<std::string_view>& methods) {
  std::string out;
  for (const std::string_view method : methods) out.append(out.empty() ? "" : ", ").append(method);
  return out;
}

}  // namespace muster::api

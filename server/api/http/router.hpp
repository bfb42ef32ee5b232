#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "server/api/http/http.hpp"

namespace muster::api {

/// Selects the API for each request by the first segment of the path. Ignores additional slashes at the beginning. The
/// APIs and their prefixes must outlive the router.
class Router final : public Handler {
 public:
  /// `others` gets the requests that begin with none of the prefixes.
  explicit Router(Handler& others) : others_(others) {}

  /// `prefix` is one segment, without slashes.
  void add(std::string_view prefix, Handler& api) { apis_.emplace_back(prefix, &api); }
  void handle(const Request& request, Responder& responder) override;

 private:
  std::vector<std::pair<std::string_view, Handler*>> apis_;
  Handler& others_;
};

}  // namespace muster::api

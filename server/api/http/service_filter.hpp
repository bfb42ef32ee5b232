#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/http/roles.hpp"
#include "server/core/values/view.hpp"

namespace muster::api {

/// The services that a client may read. It never changes, is cheap to copy, and is safe on any thread unless noted.
class ServiceFilter {
 public:
  ServiceFilter() = default;  ///< shows all services
  /// Without patterns, it shows none.
  explicit ServiceFilter(std::vector<std::string> patterns);

  bool shows_all() const { return !limit_; }
  bool shows(std::string_view service) const { return !limit_ || matches(service); }
  /// For the keys of caches. Equal filters have equal keys, and it is empty if the filter shows all.
  std::string_view key() const;

  /// Returns the view with the totals and hashes of only these services. Its `registry` may lack the segments. It reads
  /// only the groups that have changed since the last call. Call it on the registry loop.
  core::ServicesViewPtr select(const core::ServicesViewPtr& all) const;

 private:
  struct Limit;

  bool matches(std::string_view service) const;

  std::shared_ptr<Limit> limit_;
};

}  // namespace muster::api

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proto/eureka/write.hpp"

// Eureka's readers rely on what Java's clients always register, and many give up a whole list because of one instance.
// A native registration may have less. docs/reference/eureka-api.md, "Native instances", lists what is shown for it.
namespace muster::api::eureka {

/// Completes native instances. Reuses its buffers between calls: use one object per thread.
class NativeDefaults {
 public:
  /// Adds what is missing, and replaces values that readers refuse. Afterwards `instance` has views of `id`, `zone` and
  /// this object, which are valid until the next call.
  void apply(model::PayloadView& instance, std::string_view id, std::string_view zone);

 private:
  void add_urls(model::PayloadView& instance);

  std::string home_page_, status_page_, health_check_, secure_health_check_;
};

/// Returns `lastDirtyTimestamp` of a native instance. Readers convert it to a date, but an incarnation can be any
/// number. If it is not a plausible time, the result is the time of the registration.
std::int64_t native_dirty_ms(std::int64_t incarnation, const muster::eureka::InstanceOut& shown);

}  // namespace muster::api::eureka

#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "server/api/eureka/document.hpp"
#include "server/core/values/view.hpp"

// Encodes views as the documents of the Eureka API. Safe on any thread: views are immutable, and their caches are
// locked.
namespace muster::api::eureka {

/// The whole registry. The hash code comes from the same view as the instances.
/// `as_delta` writes the delta's version, since py-eureka-client ignores a delta whose version has not changed.
DocumentPtr encode_registry(const core::RegistryView& view, Form form, const Presentation& presentation,
                            std::string tag, bool as_delta = false);

/// The recent changes. The hash code is that of the whole registry in the same state.
DocumentPtr encode_delta(const core::DeltaView& view, Form form, const Presentation& presentation, std::string tag);

/// One application.
DocumentPtr encode_service(const core::ServiceView& view, Form form, const Presentation& presentation, std::string tag);

/// Selected instances, with the hash code of these alone.
DocumentPtr encode_picked(const core::ListView& entries, Form form, const Presentation& presentation);

// How much work the functions above would do. The result is exact up to `exact_up_to`, and estimated above it.
std::size_t work_for(const core::RegistryView& view, Form form, std::size_t exact_up_to);
std::size_t work_for(const core::ServiceView& view, Form form, std::size_t exact_up_to);
std::size_t work_for(std::span<const core::EntryPtr> entries, std::size_t exact_up_to);
/// Counts all instances, even if they are encoded already. So the result depends on the content alone. For a selection
/// of the instances, it is an upper bound.
std::size_t work_for(std::span<const core::ServiceViewPtr> services, std::size_t exact_up_to);

}  // namespace muster::api::eureka

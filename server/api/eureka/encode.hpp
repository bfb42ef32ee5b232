#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "server/api/eureka/document.hpp"
#include "server/api/lists/segments.hpp"
#include "server/core/values/view.hpp"

// Encodes views as the documents of the Eureka API. Safe on any thread: views are immutable, and their caches are
// locked.
namespace muster::api::eureka {

/// The whole registry. The hash code comes from the same view as the instances.
DocumentPtr encode_registry(const core::RegistryView& view, Form form, const Presentation& presentation,
                            std::string tag);

/// The recent changes. The hash code is that of the whole registry in the same state.
///
/// Removals come last: if one empties an application, Netflix's client drops that. A later addition then brings it back
/// together with the removed instance. But eureka-js-client knows instances by host and port, so there a removal that
/// comes last would hit the replacement. It needs Presentation::removes_first.
DocumentPtr encode_delta(const core::DeltaView& view, Form form, const Presentation& presentation, std::string tag);

/// The same, with every other live instance as ADDED. A reader that applies it lacks nothing. If it still has a dead
/// instance, its hash differs, and it fetches the full list.
DocumentPtr encode_delta_of_all(core::DeltaView view, Form form, const Presentation& presentation);

/// A reader whose list has this hash code keeps it. Any other fetches the full list.
DocumentPtr encode_empty_delta(Form form, std::uint64_t version, std::string_view hash, std::string tag = {});

/// One application.
DocumentPtr encode_service(const core::ServiceView& view, Form form, const Presentation& presentation, std::string tag);

/// Selected instances, with the hash code of these alone.
DocumentPtr encode_picked(const core::ListView& entries, Form form, const Presentation& presentation);

/// The cost of encoding those of the segments whose runs are not cached.
EncodingCost cost_of_runs(const Segments& segments, Form form);
/// The cost of encoding all of them anew.
EncodingCost cost_of_entries(std::span<const core::EntryPtr> entries, Form form);
/// The content alone decides this. Otherwise the entity tag of a list would change between two reads.
bool is_worth_compressing(const Segments& segments);

}  // namespace muster::api::eureka

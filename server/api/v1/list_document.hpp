#pragma once

#include <memory>
#include <string>

#include "server/api/v1/selection.hpp"
#include "server/core/values/view.hpp"

// Writes lists as JSON. Safe on any thread: views are immutable.
namespace muster::api::v1 {

/// Lists with more instances are encoded in the background. Encoding this many takes about a millisecond.
inline constexpr std::size_t loop_instances_max = 500;

/// The entity tag of a list, with its quotes. It is a hash of the content and the lease states, so it is equal on all
/// nodes that show the same list.
std::string etag_of(const core::ServiceView& view);

/// The selected instances. They are encoded, and perhaps compressed, once for all readers of this view, whichever
/// filter selected them.
std::shared_ptr<const std::string> shared_list(const core::ServiceView& view, const Selection& selection,
                                               bool compressed);

/// Like shared_list(), but a short list is cached only when a second stream asks for it. Otherwise services with one
/// watcher would fill the memory with lists that nobody reads again.
std::shared_ptr<const std::string> list_for_stream(const core::ServiceView& view, const Selection& selection);

/// The same list if it is encoded already, else null.
std::shared_ptr<const std::string> find_shared_list(const core::ServiceView& view, const Selection& selection,
                                                    bool compressed);

/// All services, with their numbers of instances.
std::string encode(const core::ServicesView& view);
std::string encode(const std::vector<core::OrphanedOverride>& overrides, std::size_t total);

}  // namespace muster::api::v1

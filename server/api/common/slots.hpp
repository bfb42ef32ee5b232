#pragma once

#include <cstddef>

// Which API uses which slot for the encoded bodies that are cached in views.
namespace muster::api {

/// core::Segment::bodies: the Eureka API has one slot for each form (format, shape, compressed or not). The native API
/// has the next two, for the index of its filters and for what searches need.
inline constexpr std::size_t segment_forms = 8;
inline constexpr std::size_t segment_v1_index = 8;
inline constexpr std::size_t segment_v1_facts = 9;
inline constexpr std::size_t segment_ids = 10;  ///< for /eureka/instances/{id}
inline constexpr std::size_t segment_readable_parts = 11;

/// core::ServiceView::bodies: the lists that the reads and the streams of the native API share.
inline constexpr std::size_t service_v1_plain = 0;
inline constexpr std::size_t service_v1_gzip = 1;
inline constexpr std::size_t service_v1_filtered = 2;
inline constexpr std::size_t service_v1_segments = 3;
inline constexpr std::size_t service_v1_tag = 4;
inline constexpr std::size_t service_v1_was_streamed = 5;

/// The rest is for the APIs of optional parts: see Apis::new_slot().
inline constexpr std::size_t first_free_slot = 12;

static_assert(segment_readable_parts < first_free_slot && service_v1_was_streamed < first_free_slot);

}  // namespace muster::api

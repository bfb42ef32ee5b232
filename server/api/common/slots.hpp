#pragma once

#include <cstddef>

// Which API uses which slot for the encoded bodies that are cached in views.
namespace muster::api {

/// core::Segment::bodies: the Eureka API has one slot for each form (format, shape, compressed or not). The native API
/// has the next two, for the index of its filters and for what searches need.
inline constexpr std::size_t segment_forms = 8;
inline constexpr std::size_t segment_v1_index = 8;
inline constexpr std::size_t segment_v1_facts = 9;

/// core::ServiceView::bodies: the Eureka API has the first six, for documents of one application: the four plain forms,
/// then the two full forms compressed. The native API has the next four.
inline constexpr std::size_t service_eureka_slots = 6;
inline constexpr std::size_t service_v1_plain = 6;
inline constexpr std::size_t service_v1_gzip = 7;
inline constexpr std::size_t service_v1_filtered = 8;
inline constexpr std::size_t service_v1_slices = 9;

/// The rest is for the APIs of optional parts: see Apis::new_slot().
inline constexpr std::size_t first_free_slot = 10;

static_assert(segment_v1_facts < first_free_slot && service_v1_slices < first_free_slot);

}  // namespace muster::api

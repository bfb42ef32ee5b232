#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/instance.hpp"

namespace muster::model {

/// An Instance, packed into bytes. The node that accepts a registration packs it once; nodes store, compare and send
/// these bytes. Equal instances pack to equal bytes. Immutable and shared; safe on any thread.
using Payload = std::shared_ptr<const std::string>;

Payload pack(const Instance& instance);

/// An Instance as views into its packed bytes, which must outlive it. Only the metadata is allocated. Fields mean the
/// same as in Instance.
struct PayloadView {
  bool id_given = true;
  bool coordinating = false;
  bool native = false;
  EmptyTexts empty_texts;
  Port port;
  Port secure_port;
  std::int32_t country_id = 1;
  std::string_view host_name, address, zone, vip_address, secure_vip_address, home_page_url, status_page_url,
      health_check_url, secure_health_check_url, app_group, asg_name, sid, data_center;
  std::vector<std::pair<std::string_view, std::string_view>> data_center_metadata;
  std::vector<std::pair<std::string_view, std::string_view>> metadata;
};

/// Reads packed bytes. Returns false if pack() did not write them: bytes from a peer or a file can be damaged. Reuses
/// the memory of `view`.
bool unpack(std::string_view bytes, PayloadView& view);

/// Returns the first of these that is not empty: the native zone, `zone` in the metadata, Amazon's availability zone.
std::string_view effective_zone(const PayloadView& view);

}  // namespace muster::model

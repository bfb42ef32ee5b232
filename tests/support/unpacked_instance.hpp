#pragma once

#include <stdexcept>
#include <string_view>

#include "proto/model/payload.hpp"

namespace muster::test {

/// Unpacks into an owning Instance, which can be compared with the one that was packed. Throws if unpack() refuses the
/// bytes.
inline model::Instance unpacked_instance(std::string_view bytes) {
  model::PayloadView view;
  if (!model::unpack(bytes, view)) throw std::invalid_argument("the bytes are not a packed instance");
  model::Instance out;
  out.id_given = view.id_given;
  out.coordinating = view.coordinating;
  out.native = view.native;
  out.node_choice = view.node_choice;
  out.empty_texts = view.empty_texts;
  out.port = view.port;
  out.secure_port = view.secure_port;
  out.country_id = view.country_id;
  out.host_name = view.host_name;
  out.address = view.address;
  out.zone = view.zone;
  out.vip_address = view.vip_address;
  out.secure_vip_address = view.secure_vip_address;
  out.home_page_url = view.home_page_url;
  out.status_page_url = view.status_page_url;
  out.health_check_url = view.health_check_url;
  out.secure_health_check_url = view.secure_health_check_url;
  out.app_group = view.app_group;
  out.asg_name = view.asg_name;
  out.sid = view.sid;
  out.data_center = view.data_center;
  for (const auto& [key, value] : view.data_center_metadata) out.data_center_metadata.emplace_back(key, value);
  for (const auto& [key, value] : view.metadata) out.metadata.emplace_back(key, value);
  return out;
}

}  // namespace muster::test

#include "server/api/dns/targets.hpp"

#include <algorithm>
#include <limits>

#include "proto/dns/records.hpp"
#include "proto/model/tags.hpp"
#include "server/core/values/metadata_undo.hpp"

namespace muster::api::dns {
namespace {

constexpr unsigned usual_weight = 100, weight_max = 10'000;
/// HAProxy divides the weights of SRV by this, and rounds up.
constexpr unsigned weight_scale = 256;

bool has_only(std::string_view text, std::string_view letters) {
  return !text.empty() && text.find_first_not_of(letters) == std::string_view::npos;
}

std::string_view shown_value(const core::Record& record, const model::PayloadView& payload, std::string_view key) {
  if (const auto& overrides = record.metadata_overrides)
    if (const auto found = overrides->find(key); found != overrides->end())
      return found->second.value ? std::string_view(*found->second.value) : "";
  return core::registered_value(payload, key).value_or("");
}

/// Eureka and Nacos accept any text as an address. Returns false if no caller could use it.
bool read_host(const model::PayloadView& payload, Target& out) {
  std::string_view host = payload.address.empty() ? payload.host_name : payload.address;
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  out.address = model::parse_ip_address(host);
  if (out.address) return !model::is_unspecified(*out.address);
  out.host_name = host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0));
  return muster::dns::is_host_name(out.host_name);
}

void scale_weights(std::vector<Target>& targets) {
  constexpr unsigned scaled_max = std::numeric_limits<std::uint16_t>::max();
  if (targets.empty()) return;
  const unsigned highest = std::ranges::max(targets, {}, &Target::weight).weight;
  if (highest > 0) std::erase_if(targets, [](const Target& target) { return target.weight == 0; });
  for (Target& target : targets) {
    const unsigned weight = highest > 0 ? target.weight : usual_weight;
    const bool fits = highest * weight_scale <= scaled_max;
    target.weight = static_cast<std::uint16_t>(fits ? weight * weight_scale : weight * scaled_max / highest);
  }
}

}  // namespace

unsigned weight_of(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  if (const std::size_t dot = text.find('.'); dot != std::string_view::npos)
    return has_only(text.substr(0, dot), "0") && has_only(text.substr(dot + 1), "0") ? 0 : usual_weight;
  if (!has_only(text, "0123456789")) return usual_weight;
  unsigned weight = 0;
  for (const char digit : text) weight = std::min(weight * 10 + static_cast<unsigned>(digit - '0'), weight_max);
  return negative ? std::min(weight, 1U) : weight;
}

std::vector<Target> targets_of(const core::ServiceView& service, std::string_view tag) {
  std::vector<Target> out;
  model::PayloadView payload;
  service.for_each([&](const core::EntryPtr& entry) {
    Target target;
    if (entry->visible != core::Status::up || !model::unpack(*entry->record.registration->payload, payload) ||
        !read_host(payload, target))
      return;
    if (!tag.empty() && !model::has_tag(model::read_tags(shown_value(entry->record, payload, model::tags_key)), tag))
      return;
    for (const model::Port port : {payload.secure_port, payload.port})
      if (port.enabled && port.number != 0) target.port = port.number;
    target.weight = static_cast<std::uint16_t>(weight_of(shown_value(entry->record, payload, "weight")));
    out.push_back(target);
  });
  scale_weights(out);
  return out;
}

}  // namespace muster::api::dns

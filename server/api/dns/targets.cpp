#include "server/api/dns/targets.hpp"

#include <algorithm>
#include <limits>

#include "proto/dns/records.hpp"
#include "proto/model/endpoint.hpp"
#include "proto/model/tags.hpp"
#include "server/api/lists/needed_reserves.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/weight.hpp"

namespace muster::api::dns {
namespace {

/// HAProxy divides the weights of SRV by this, and rounds up.
constexpr unsigned weight_scale = 256;

std::string_view shown_value(const core::Record& record, const model::PayloadView& payload, std::string_view key) {
  if (const auto& overrides = record.metadata_overrides)
    if (const auto found = overrides->find(key); found != overrides->end())
      return found->second.value ? std::string_view(*found->second.value) : "";
  return core::registered_value(payload, key).value_or("");
}

bool shows_tag(const core::Record& record, const model::PayloadView& payload, std::string_view tag) {
  return model::has_tag(model::read_tags(shown_value(record, payload, model::tags_key)), tag);
}

}  // namespace

Segments segments_for_tag(const core::ServiceView& service, std::string_view tag) {
  if (tag.empty()) return service.segments;
  return with_needed_reserves(service.segments, [tag](const core::Entry& entry) {
    return shows_tag(entry.record, model::unpacked(*entry.record.registration->payload), tag);
  });
}

void scale_weights(std::vector<Target>& targets) {
  constexpr std::uint64_t scaled_max = std::numeric_limits<std::uint16_t>::max();
  if (targets.empty()) return;
  const std::uint32_t highest = std::ranges::max(targets, {}, &Target::weight).weight;
  std::erase_if(targets, [highest](const Target& target) { return !model::gets_calls(target.weight, highest); });
  for (Target& target : targets) {
    const std::uint32_t weight = highest > 0 ? target.weight : model::usual_weight;
    const bool fits = highest <= scaled_max / weight_scale;
    target.weight =
        fits ? weight * weight_scale : std::max(static_cast<std::uint32_t>(weight * scaled_max / highest), 1U);
  }
}

bool read_host(const model::PayloadView& payload, Target& out) {
  const std::string_view host = model::address_or_name(payload);
  out.address = model::parse_ip_address(host);
  if (out.address) return !model::is_unspecified(*out.address);
  out.host_name = host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0));
  return muster::dns::is_host_name(out.host_name);
}

std::vector<Target> targets_in(const core::Segment& segment, std::string_view tag) {
  std::vector<Target> out;
  model::PayloadView payload;
  for (const core::EntryPtr& entry : segment.entries) {
    Target target;
    if (entry->visible != core::Status::up || !model::unpack(*entry->record.registration->payload, payload) ||
        !read_host(payload, target))
      continue;
    if (!tag.empty() && !shows_tag(entry->record, payload, tag)) continue;
    target.port = model::endpoint_of(payload).port;
    target.weight = core::current_weight(*entry, payload);
    out.push_back(target);
  }
  return out;
}

}  // namespace muster::api::dns

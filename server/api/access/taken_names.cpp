#include "server/api/access/taken_names.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/service_alias.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/tags.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"
#include "server/core/values/record.hpp"

namespace muster::api {
namespace {

constexpr std::size_t examined_instances_max = 256;
constexpr std::size_t vip_holders_max = 16;
/// Spring's VIP address for an application without a name. Nobody looks it up.
constexpr std::string_view placeholder_vip = "unknown";

bool uses_tag(const core::ServiceView& service, std::string_view tag) {
  model::PayloadView payload;
  std::size_t examined = 0;
  for (const core::SegmentPtr& segment : service.segments) {
    for (const core::EntryPtr& entry : segment->entries) {
      if (++examined > examined_instances_max) return true;  // one of the others may
      model::unpack(*entry->record.registration->payload, payload);
      std::string_view tags = core::registered_value(payload, model::tags_key).value_or("");
      if (const auto* patch = core::find_patch(entry->record, std::string(model::tags_key)); patch && patch->value)
        tags = *patch->value;
      if (model::has_tag(model::read_tags(tags), tag)) return true;
    }
  }
  return false;
}

}  // namespace

std::vector<TakenNames::Meaning> TakenNames::meanings_of_new_service(const std::string& name) const {
  std::vector<Meaning> out;
  if (registry_.core().has_instances(name)) return out;
  add_aliases(name, out);
  add_tags(name, out);
  add_eureka_names(name, out);
  std::erase_if(out, [&](const Meaning& meaning) { return meaning.service.empty() || meaning.service == name; });
  if (!out.empty() && !registry_.core().ended_instances(name, 1).empty()) out.clear();
  return out;
}

std::vector<std::string> TakenNames::holders_of_new_vip(const std::string& service, std::string_view vip) const {
  const core::Node& node = registry_.core();
  if (vip == placeholder_vip || node.has_vip_key(service, vip)) return {};
  std::vector<std::string> holders = node.services_of_vip_key(vip, vip_holders_max);
  if (holders.empty()) return holders;
  model::PayloadView payload;
  for (const core::EntryPtr& entry : node.ended_instances(service, examined_instances_max))
    if (model::unpack(*entry->record.registration->payload, payload) &&
        std::ranges::count(core::vip_keys(payload), vip) > 0)
      return {};
  return holders;
}

/// The hash in an alias is short, so one can also search for an odd name with the same alias.
void TakenNames::add_aliases(const std::string& name, std::vector<Meaning>& out) const {
  const std::string alias = model::is_odd_name(name) ? model::alias_of(name) : name;
  if (const core::ServiceViewPtr service = aliases_.service(alias); service && service->name != alias)
    out.push_back({service->name, "as its alias in DNS and Consul's API"});
}

/// The forms are those of dns/names.hpp. Without the zone, a dot is usually just a dot. But another node may have the
/// zone, so a tag that is in use counts everywhere.
void TakenNames::add_tags(std::string_view name, std::vector<Meaning>& out) const {
  if (model::is_odd_name(name)) return;
  const auto add = [&](std::string_view tag, std::string_view label) {
    const core::ServiceViewPtr service = aliases_.service(label);
    if (serves_tags_ || (service && uses_tag(*service, tag)))
      out.push_back({service ? service->name : std::string(label), "with a tag in the DNS zone consul"});
  };
  for (std::size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    add(name.substr(0, dot), name.substr(dot + 1));
    if (name.starts_with('_') && name.substr(dot).starts_with("._")) add(name.substr(dot + 2), name.substr(1, dot - 1));
  }
}

/// The name of a service is also its default VIP address, which is a list. For paths, see eureka/path_names.hpp.
void TakenNames::add_eureka_names(const std::string& name, std::vector<Meaning>& out) const {
  constexpr std::string_view as_vip = "as a VIP address", in_path = "in the paths of Eureka's API";
  for (std::string_view left = name; !left.empty();) {
    const std::string_view vip = split_off(left, ',');
    out.push_back({std::string(vip), as_vip});
    for (std::string& holder : holders_of_new_vip(name, vip)) out.push_back({std::move(holder), as_vip});
  }
  out.push_back({name.substr(0, name.find(';')), in_path});
  for (const bool plus_is_space : {false, true})
    out.push_back({model::service_key(percent_decode(name, plus_is_space).value_or("")), in_path});
}

}  // namespace muster::api

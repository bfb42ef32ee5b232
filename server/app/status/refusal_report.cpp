#include "server/app/status/refusal_report.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "config/printable.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/sorting.hpp"
#include "proto/model/utf8.hpp"
#include "server/app/process/clock.hpp"
#include "server/core/base/settings.hpp"

namespace muster::app {
namespace {

constexpr std::size_t refusals_in_fault_max = 4;
/// So that all shown refusals and the cure fit into a notice for the peers.
constexpr std::size_t refusal_text_bytes_max = 900;

std::string cure_for_refusal(std::string_view setting) {
  if (setting == "checks.allow")
    return "Add the network of the instance to checks.allow on all nodes, send SIGHUP, and restart the program. "
           "Loopback needs an entry of its own.";
  if (setting == core::memory_limit_name)
    return "Give all nodes more memory, raise memory.registry_percent, or deregister what has grown.";
  if (setting == "consul.datacenter")
    return "Name no datacenter in the program, or change consul.datacenter and restart the nodes.";
  if (setting == "http.trusted_proxies")
    return "Let the program send its address, or add the proxy to http.trusted_proxies and send SIGHUP.";
  const bool limits_size = setting.starts_with("instance.") || setting.starts_with("http.");
  return "Raise " + config::printable(setting) + " on all nodes and send SIGHUP, or " +
         (limits_size ? "make the registration smaller." : "let the programs register less.");
}

/// Such as: service "orders", instance "o1", from 10.0.0.5 (token shop): the nodes may not check 10.0.0.5
std::string refusal_text(const peer::RefusalNotice& refusal) {
  std::string text =
      refusal.service.empty() ? "an unknown service" : "service \"" + model::name_with_slashes(refusal.service) + '"';
  if (!refusal.id.empty()) text += ", instance \"" + refusal.id + '"';
  text += ", from " + refusal.address;
  if (!refusal.identity.empty()) text += " (token " + refusal.identity + ")";
  text += ": " + refusal.reason;
  if (text.ends_with('.')) text.pop_back();
  return std::string(model::utf8_prefix(config::printable(text), refusal_text_bytes_max));
}

/// Moves the first refusal of each service to the front, so that one large service does not hide the others.
template <class Item, class ServiceOf>
void put_each_service_first(std::vector<Item>& items, const ServiceOf& service_of) {
  std::map<std::string, std::size_t> seen;
  std::vector<Item> first;
  std::vector<Item> further;
  for (Item& item : items) (seen[service_of(item)]++ == 0 ? first : further).push_back(std::move(item));
  items = std::move(first);
  std::ranges::move(further, std::back_inserter(items));
}

}  // namespace

std::vector<peer::Fault> refusal_faults(const std::vector<peer::RefusalNotice>& refusals) {
  std::map<std::string_view, std::vector<const peer::RefusalNotice*>> by_setting;
  for (const peer::RefusalNotice& refusal : refusals) by_setting[refusal.setting].push_back(&refusal);
  std::vector<peer::Fault> out;
  for (auto& [setting, all] : by_setting) {
    put_each_service_first(all, [](const peer::RefusalNotice* one) { return one->service; });
    const std::size_t shown = std::min(all.size(), refusals_in_fault_max);
    std::string detail;
    for (std::size_t at = 0; at < shown; ++at) detail += (at == 0 ? "" : "; ") + refusal_text(*all[at]);
    if (all.size() > shown) detail += "; and " + std::to_string(all.size() - shown) + " more";
    out.push_back(
        {std::string(refusal_alert),
         (all.size() == 1 ? "has refused a registration because of " : "has refused registrations because of ") +
             config::printable(setting),
         detail + ". " + cure_for_refusal(setting)});
  }
  return out;
}

void write_refusals(v1::JsonWriter& out, std::vector<RefusalAtNode> refusals, core::WallMs now_ms) {
  model::stable_sort(refusals, {}, [](const RefusalAtNode& one) { return one.notice.age_ms; });
  put_each_service_first(refusals, [](const RefusalAtNode& one) { return one.notice.service; });
  out.key("refused_registrations").open_array();
  for (std::size_t at = 0; at < std::min(refusals.size(), peer::refusals_max); ++at) {
    const auto& [node, notice] = refusals[at];
    out.open_object().text_or_null("service", config::without_controls(notice.service));
    out.text_or_null("id", config::printable(notice.id)).text("address", config::printable(notice.address));
    out.text_or_null("identity", config::printable(notice.identity)).text("node", node);
    out.text("setting", config::printable(notice.setting)).text("reason", config::printable(notice.reason));
    out.text("cure", cure_for_refusal(notice.setting)).time("since", now_ms - notice.age_ms).close_object();
  }
  out.close_array().count("refused_registrations_total", refusals.size());
}

std::vector<parts::Metric> RefusalReport::metrics() const {
  return {parts::single_metric("muster_refused_registrations",
                               "Registrations that a setting has refused in the last hour, without a success since.",
                               refusals_.size())};
}

std::vector<peer::Fault> RefusalReport::faults() const {
  return refusal_faults(refusals_.list(Clock::monotonic()));
}

}  // namespace muster::app

#include "server/api/consul/dated_maintenance.hpp"

#include <charconv>

#include "proto/model/utf8.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/values/author.hpp"
#include "server/core/values/drains/owned_drains.hpp"

namespace muster::api::consul {
namespace {

/// The limit for each reason, if a drain has both the host's and the instance's.
constexpr std::size_t shared_reason_bytes_max = 500;
constexpr std::string_view since_prefix = "since ", host_prefix = " at ";

core::Incarnation time_or(std::string_view digits, core::Incarnation written_ms) {
  core::Incarnation ms = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), ms);
  return ms == 0 || ms > written_ms ? written_ms : ms;
}

}  // namespace

DatedMaintenance DatedMaintenance::of(const core::Record& record) {
  const Maintenance reasons = maintenance_of(record);
  if (reasons.of_host.empty() && reasons.of_service.empty()) return {};
  const auto set = core::unowned_override(record);
  DatedMaintenance out{.by = set->by};
  std::string_view times;
  if (const std::string_view remark = core::remark_of_author(set->by); remark.starts_with(since_prefix)) {
    times = remark.substr(since_prefix.size());
    if (const std::size_t at = times.find(host_prefix); at != std::string_view::npos)
      out.host = times.substr(at + host_prefix.size());
    out.by.resize(out.by.size() - core::author_with_remark({}, std::string(remark)).size());
  }
  const core::Incarnation written_ms = core::HybridClock::physical_ms(core::first_set(*set));
  if (!reasons.of_host.empty()) out.of_host = {reasons.of_host, time_or(times, written_ms)};
  if (!reasons.of_service.empty())
    out.of_service = {reasons.of_service, time_or(times.substr(times.find('/') + 1), written_ms)};
  return out;
}

core::SetOverride DatedMaintenance::drain(const core::Key& key) const {
  Maintenance reasons{of_host.reason, of_service.reason};
  if (of_host && of_service)
    for (std::string* part : {&reasons.of_host, &reasons.of_service})
      part->resize(model::utf8_prefix(*part, shared_reason_bytes_max).size());
  core::SetOverride out{.key = key, .reason = reasons.reason(), .by = by};
  const bool names_host = of_host && host_for(key) != host_in_id(key);
  if ((of_host.since_ms != 0 || of_service.since_ms != 0 || names_host) && core::remark_of_author(by).empty())
    out.by = core::author_with_remark(by, std::string(since_prefix) + std::to_string(of_host.since_ms) + "/" +
                                              std::to_string(of_service.since_ms) +
                                              (names_host ? std::string(host_prefix) + host : ""));
  return out;
}

core::Command DatedMaintenance::write(const core::Key& key, std::string_view ended_prefix) const {
  if (*this) return drain(key);
  return core::ClearOverride{.key = key, .reason_prefix = std::string(ended_prefix)};
}

}  // namespace muster::api::consul

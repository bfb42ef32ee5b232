#include "server/core/encoding/maintenance.hpp"

#include "proto/model/utf8.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/encoding/extensions.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::core {
namespace {

/// The limit for each reason, if a drain has both the host's and the instance's.
constexpr std::size_t shared_reason_bytes_max = 500;
constexpr const char *reason_separator = "; ", *since_prefix = "since ", *host_prefix = " at ";

std::string with_all_replaced(std::string text, const std::string& from, const std::string& to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

}  // namespace

Maintenance Maintenance::of(const Record& record) {
  const auto drain = unowned_override(record);
  const Purpose purpose = drain && drain->value == Status::out_of_service ? purpose_of(*drain) : Purpose::other;
  if (purpose != Purpose::host_maintenance && purpose != Purpose::instance_maintenance) return {};
  Maintenance out{.by = drain->by};
  std::string_view remark = remark_of_author(drain->by), times;
  if (remark.starts_with(since_prefix)) {
    out.by = name_of_author(drain->by);
    times = remark.substr(std::string_view(since_prefix).size());
  }
  const auto take_since = [&times, written_ms = time_of(first_set(*drain))] {
    const VersionMs ms = take_decimal(times, '/').value_or(0);
    return ms == 0 || ms > written_ms ? written_ms : ms;
  };
  const VersionMs host_ms = take_since(), instance_ms = take_since();
  if (times.starts_with(host_prefix)) out.host = times.substr(std::string_view(host_prefix).size());

  std::string reasons = drain->reason.substr(stored_reason(purpose).size());
  if (purpose == Purpose::host_maintenance) {
    const std::string second = stored_reason(Purpose::instance_maintenance), border = reason_separator + second;
    const std::size_t end = reasons.find(border);
    out.of_host = {with_all_replaced(reasons.substr(0, end), escaped_reason(second), second), host_ms};
    if (end == std::string::npos) return out;
    reasons.erase(0, end + border.size());
  }
  out.of_instance = {reasons, instance_ms};
  return out;
}

Override Maintenance::as_drain(const Key& key) const {
  Override out{.value = Status::out_of_service, .by = by};
  const auto add = [&](const std::string& reason) {
    out.reason.append(out.reason.empty() ? "" : reason_separator);
    out.reason.append(model::utf8_prefix(reason, of_host && of_instance ? shared_reason_bytes_max : reason.size()));
  };
  const std::string second = stored_reason(Purpose::instance_maintenance);
  if (of_host)
    add(stored_reason(Purpose::host_maintenance) + with_all_replaced(of_host.reason, second, escaped_reason(second)));
  if (of_instance) add(second + of_instance.reason);
  const bool names_host = of_host && host_for(key) != host_in_id(key);
  const std::string times = std::to_string(of_host.since_ms) + "/" + std::to_string(of_instance.since_ms);
  if ((of_host.since_ms != 0 || of_instance.since_ms != 0 || names_host) && remark_of_author(by).empty())
    out.by = author_with_remark(by, since_prefix + times + (names_host ? host_prefix + host : ""));
  return out;
}

}  // namespace muster::core

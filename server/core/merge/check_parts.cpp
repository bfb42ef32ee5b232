#include "server/core/merge/check_parts.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/check_log.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

std::optional<model::Check> check_with_id(const std::vector<model::Check>& checks, std::string_view id) {
  const auto found = std::ranges::find(checks, id, &model::Check::id);
  return found == checks.end() ? std::nullopt : std::optional(*found);
}

bool has_same_definition(model::Check a, const model::Check& b) {
  a.state = b.state;
  a.note = b.note;
  return a == b;
}

/// 0.3.0 has stored states without the options. The log still has them.
bool lacks_only_options(const model::Check& known, model::Check logged) {
  logged.options = {};
  return has_same_definition(known, logged);
}

/// Without the check that stands for an empty list.
std::vector<model::Check> real_checks(const Record& record) {
  std::vector<model::Check> checks = checks_of(record);
  std::erase(checks, model::Check{});
  return checks;
}

void replace_checks(Record& record, const std::vector<model::Check>& checks) {
  if (model::reported_by(checks) != model::reported_by(checks_of(record)))
    record.registration->reported = model::reported_by(checks);
  set_checks(record, checks);
}

/// A check whose definition stays keeps its result.
void put_or_remove(std::vector<model::Check>& checks, const std::string& id, const std::optional<model::Check>& check) {
  const auto known = std::ranges::find(checks, id, &model::Check::id);
  if (!check)
    std::erase_if(checks, [&](const model::Check& each) { return each.id == id; });
  else if (known == checks.end())
    checks.push_back(*check);
  else if (lacks_only_options(*known, *check))
    known->options = check->options;
  else if (!has_same_definition(*known, *check))
    *known = *check;
}

void apply_logged_definitions(const Record& record, std::vector<model::Check>& checks) {
  const Version all_replaced = is_dated(record) ? field::all_checks_replaced.in(record).version : Version{};
  std::vector<LoggedDefinition> log = logged_definitions(record);
  // The instance is removed at node A. It registers again at node B, which does not know that and keeps its checks.
  // Only those that were named since the removal stay.
  const bool follows_cancel = is_dated(record) && fenced(record) != 0;
  if (follows_cancel)
    std::erase_if(log, [&](const LoggedDefinition& logged) {
      return logged.version < registered_version(record) && !is_after_cancel(record, logged.version);
    });
  // A check that is not in the log has ended with an earlier life, or was replaced.
  if (all_replaced || follows_cancel || (is_dated(record) && record.superseded))
    std::erase_if(checks,
                  [&](const auto& check) { return std::ranges::count(log, check.id, &LoggedDefinition::id) == 0; });
  for (const auto& [version, id, check] : log)
    if (is_dated(record) || follows_registration(record, version))
      put_or_remove(checks, id, version < all_replaced ? std::nullopt : check);
  for (const auto& [id, requested_ms] : logged_late_removals(record))
    if (requested_ms > time_of(version_of_check(record, id))) put_or_remove(checks, id, std::nullopt);
  // Both sides of a partition may have added checks up to the limits.
  while (!model::fit_into_payload(checks)) checks.pop_back();
}

void apply_logged_results(const Record& record, std::vector<model::Check>& checks) {
  for (const auto& [version, id, state, note] : logged_results(record)) {
    const auto check = std::ranges::find(checks, id, &model::Check::id);
    if (check == checks.end() || check->kind != model::CheckKind::ttl || version < version_of_check(record, id))
      continue;
    check->state = state;
    check->note = note;
  }
}

void log_status(Record& record) {
  field::status_of_checked.set(record, record.registration->version, record.registration->reported);
}

}  // namespace

void log_checks(Record& record, const CheckEdit* edit) {
  const std::vector<model::Check> checks = checks_of(record);
  if (edit == nullptr) {
    if (checks.empty() || (checks.front().id.empty() && checks.front().kind != model::CheckKind::none)) return;
    field::all_checks_replaced.set(record, record.registration->version);
    for (const model::Check& check : checks)
      if (!check.id.empty()) log_definition(record, check.id, check);
    return;
  }
  for (const std::string& id : edit->ids) {
    if (edit->removed_as_of_ms)
      log_late_removal(record, {id, *edit->removed_as_of_ms});
    else
      log_definition(record, id, check_with_id(checks, id));
  }
}

bool has_logged_checks(const Record& record) {
  return field::all_checks_replaced.in(record).version || !logged_definitions(record).empty();
}

Version version_of_check(const Record& record, std::string_view id) {
  Version out;
  for (const LoggedDefinition& logged : logged_definitions(record))
    if (logged.id == id) out = logged.version;
  return out && (is_dated(record) || follows_registration(record, out)) ? out : version_of_rank(record);
}

Version version_of_result(const Record& record, std::string_view id) {
  Version out = version_of_check(record, id);
  for (const LoggedResult& logged : logged_results(record))
    if (logged.id == id) out = std::max(out, logged.version);
  return is_plain_write(record) ? record.registration->version : out;
}

void set_status_of_checked(Record& record, Status status, const Version& version) {
  record.registration->reported = status;
  set_rewrite_version(record, version);
  log_status(record);
}

void edit_named_checks(Record& record, const Register& command, const Version& version) {
  const Record before = record;
  const std::vector<model::Check> given = model::checks_in(*command.payload);
  std::vector<model::Check> checks = real_checks(record);
  // A host name is resolved only for checks, so the first one brings the address.
  if (checks.empty())
    record.registration->payload =
        model::with_address(*record.registration->payload, check_target_of(*command.payload).address);
  for (const std::string& id : command.check_edit->ids) put_or_remove(checks, id, check_with_id(given, id));
  replace_checks(record, checks);
  rewrite_registration(record, before, version);
  log_checks(record, command.check_edit.get());
  if (command.check_edit->removed_as_of_ms) apply_logged_parts(record);  // the check may have been added again since
}

void rewrite_registration(Record& record, const Record& before, const Version& version) {
  set_rewrite_version(record, version);
  const std::vector<model::Check> earlier_checks = checks_of(before);
  for (const model::Check& check : checks_of(record)) {
    const auto earlier = check_with_id(earlier_checks, check.id);
    if (check.kind == model::CheckKind::ttl && earlier &&
        (earlier->state != check.state || earlier->note != check.note))
      log_result(record, check);
  }
  if (record.registration->reported != before.registration->reported && field::status_of_checked.in(record).version)
    log_status(record);
}

bool apply_logged_parts(Record& record) {
  if (!record.extensions || !applies(Rule::parts_merge)) return false;
  const Status reported = record.registration->reported;
  const std::vector<model::Check> stored = real_checks(record);
  std::vector<model::Check> checks = stored;
  if (!check_with_id(stored, "")) apply_logged_definitions(record, checks);  // one without an id replaces all others
  if (!is_plain_write(record)) apply_logged_results(record, checks);
  if (checks != stored) replace_checks(record, checks);
  const auto [version, status] = field::status_of_checked.in(record);
  if (status && !is_plain_write(record) && follows_registration(record, version) &&
      model::reported_by(checks) == Status::up)
    record.registration->reported = *status;
  return checks != stored || record.registration->reported != reported;
}

void set_rewrite_version(Record& record, const Version& version) {
  const Version base = registered_version(record);
  const bool was_plain = is_plain_write(record);
  record.registration->version = version;
  field::rewrite_of.set(record, version, base);
  if (!was_plain) return;
  // A plain write has newer results and a newer status than the log.
  for (const LoggedResult& logged : logged_results(record))
    if (const auto check = check_with_id(checks_of(record), logged.id)) log_result(record, *check);
  if (field::status_of_checked.in(record).version) log_status(record);
}

}  // namespace muster::core

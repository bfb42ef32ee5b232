#include "server/core/values/drains/owned_drains.hpp"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "proto/model/utf8.hpp"
#include "server/core/values/author.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

/// The author of a summary begins with this. An extension could not mark it, since earlier releases drop those.
constexpr std::string_view summary_prefix = "owners: ";
constexpr std::size_t summary_text_bytes_max = 4096;
constexpr Version before_all_writes{1, {}};

bool is_summary(const Override& override_) {
  return override_.value && override_.ends && override_.by.starts_with(summary_prefix);
}

/// A summary that has lost its ledger in a rollback is an ordinary drain. So is one whose author has chosen that name.
Override as_ordinary(Override override_) {
  if (override_.by.starts_with(summary_prefix)) override_.by.replace(0, summary_prefix.size(), "owners ");
  return override_;
}

DrainLedger ledger_of(const Record& record) {
  const MetadataOverride* stored = find_extension(record, ledger_extension);
  if (stored == nullptr || !stored->value) return {};
  // Only a faulty peer sends writes that are later than their ledger. Nothing could end them.
  DrainLedger out = DrainLedger::decode(*stored->value);
  std::erase_if(out.writes, [&](const auto& item) { return item.second.version > stored->version; });
  if (out.all_ended > stored->version) out.all_ended = {};
  return out;
}

Override summary_of(const DrainLedger& ledger) {
  Override out;
  out.value = Status::out_of_service;
  DrainLedger content;
  std::string owners;
  bool is_endless = false;
  for (const auto& [owner, write] : ledger.writes) {
    if (!write.value) continue;
    content.writes[owner] = {{}, write.value, write.reason, write.by, write.until_ms, /*ends_with_cancel=*/false, {}};
    if (write.value != Status::out_of_service) continue;
    if (!owner.empty()) owners.append(owners.empty() ? "" : ", ").append(owner);
    if (!write.reason.empty()) out.reason.append(out.reason.empty() ? "" : "; ").append(write.reason);
    out.until_ms = std::max(out.until_ms, write.until_ms);
    is_endless = is_endless || write.until_ms == 0;
  }
  if (is_endless) out.until_ms = 0;
  out.reason.resize(model::utf8_prefix(out.reason, summary_text_bytes_max).size());
  // With this hash, the content hash of the instance covers all that readers see of each drain.
  const std::string text = content.encode();
  out.by.append(summary_prefix).append(model::utf8_prefix(owners, summary_text_bytes_max));
  out.by.append(" #").append(std::to_string(XXH32(text.data(), text.size(), 0)));
  return out;
}

}  // namespace

bool has_owned_drains(const Record& record) {
  return record.override_ && is_summary(*record.override_) && has_drain_ledger(record);
}

OverridesByOwner overrides_by_owner(const Record& record) {
  if (!override_value(record)) return {};
  OverridesByOwner out;
  if (has_owned_drains(record)) out = ledger_of(record).writes;
  std::erase_if(out, [](const auto& item) { return !item.second.value; });
  if (out.empty()) out.emplace("", *record.override_);
  return out;
}

std::shared_ptr<const Override> unowned_override(const Record& record) {
  return has_owned_drains(record) ? OwnedDrains(record).unowned() : record.override_;
}

Record without_owned_drains(Record record) {
  if (has_owned_drains(record)) record.override_ = unowned_override(record);
  return record;
}

Cause cause_of_summary(const Record& before, const Record& after) {
  const OverridesByOwner earlier = overrides_by_owner(before), later = overrides_by_owner(after);
  const auto has_ended = [&](const auto& item) { return !later.contains(item.first); };
  const auto is_new = [&](const auto& item) { return !earlier.contains(item.first); };
  return std::ranges::any_of(earlier, has_ended) && std::ranges::none_of(later, is_new) ? Cause::undrained
                                                                                        : Cause::drained;
}

std::string author_of_override(const Record& record) {
  if (!record.override_->ends) return record.override_->by;
  const MetadataOverride* stored = find_extension(record, ledger_extension);
  if (stored == nullptr || stored->version < record.override_->version) return {};
  const OverridesByOwner writes = ledger_of(record).writes;
  const auto last = std::ranges::max_element(writes, {}, [](const auto& item) { return item.second.version; });
  if (last == writes.end() || last->second.ends) return {};
  return last->first.empty() ? last->second.by : author_with_remark(last->second.by, "owner " + last->first);
}

OwnedDrains::OwnedDrains(const Record& record) : ledger_(ledger_of(record)) {
  take(record.override_);
  if (record.override_ && !has_drain_ledger(record)) ledger_.add("", as_ordinary(*record.override_));
}

OwnedDrains::OwnedDrains(const Record& a, const Record& b) : ledger_(ledger_of(a)) {
  ledger_.join(ledger_of(b));
  take(a.override_);
  take(b.override_);
}

void OwnedDrains::take(const std::shared_ptr<const Override>& override_) {
  if (!override_) return;
  if (!shown_ || is_earlier(*shown_, *override_)) shown_ = override_;
  if (is_summary(*override_)) return;
  ledger_.add("", as_ordinary(*override_));
  if (!override_->value && !override_->ends && !override_->ends_with_cancel &&
      override_->reason != spares_owners_reason)
    end_all_before(override_->version);
}

std::shared_ptr<const Override> OwnedDrains::unowned() const {
  const auto found = ledger_.writes.find("");
  return found == ledger_.writes.end() ? nullptr : std::make_shared<const Override>(found->second);
}

void OwnedDrains::end_all_before(const Version& version) {
  ledger_.all_ended = std::max(ledger_.all_ended, version);
}

/// Returns the override that must replace `shown_`, if any must.
std::optional<Override> OwnedDrains::next_shown(const std::shared_ptr<const Override>& unowned) const {
  const bool shows_summary = shown_ && is_summary(*shown_);
  if (ledger_.owners() == 0) {
    if (!shows_summary) return std::nullopt;
    return unowned ? *unowned : Override{};
  }
  Override summary = summary_of(ledger_);
  if (shows_summary && shown_->by == summary.by && shown_->until_ms == summary.until_ms) return std::nullopt;
  return summary;
}

void OwnedDrains::write_to(Record& record, const NextVersion& next_version) && {
  take(record.override_);
  const Version latest = std::max(newest(record), shown_ ? shown_->version : Version{});
  for (auto& [owner, write] : ledger_.writes)
    if (!owner.empty() && write.value && is_ended_by_reason(record, write)) write = end_of(write, next_version(latest));
  ledger_.prune();
  const auto without_owner = unowned();
  if (ledger_.owners() == 0) ledger_.writes.erase("");
  std::optional<Override> shown = next_shown(without_owner);
  record.override_ = shown_;
  std::string text = ledger_.encode();
  const MetadataOverride* stored = find_extension(record, ledger_extension);
  if (!shown && stored != nullptr && stored->value == text) return;

  const Version version = next_version(latest);
  set_extension(record, ledger_extension, {version, std::move(text)});
  if (!shown) return;
  // The next registration may inherit a status that has ended with the instance.
  const bool has_ended_with_instance =
      !is_live(record) && record.tombstone && record.tombstone->version() == shown->version;
  if (shown->ends_with_cancel && is_live(record) && record.registration->version == shown->version)
    record.registration->version = version;  // see is_reported_status_replaced()
  else if (!shown->value && !has_ended_with_instance)
    shown->ends_with_cancel = false;  // what ends here is a drain
  // It takes the place of the present override in the order of writes, so that those of other nodes still win.
  shown->ends = shown_ ? first_set(*shown_) : before_all_writes;
  shown->version = version;
  record.override_ = std::make_shared<const Override>(std::move(*shown));
  if (is_live(record) && hides_crash(record)) uncover_crash(record, next_version(version));
}

}  // namespace muster::core

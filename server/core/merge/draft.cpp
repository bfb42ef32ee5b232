#include "server/core/merge/draft.hpp"

#include <algorithm>
#include <vector>

#include "server/core/encoding/override_texts.hpp"

namespace muster::core {
namespace {

void keep_later_write(DrainLedger& ledger, const std::string& owner, const Override& write) {
  const auto [place, is_new] = ledger.writes.try_emplace(owner, write);
  if (!is_new && is_earlier(place->second, write)) place->second = write;
}

void prune(DrainLedger& ledger) {
  std::erase_if(ledger.writes,
                [&](const auto& item) { return !item.first.empty() && item.second.version < ledger.all_ended; });
  std::vector<std::pair<Version, std::string>> ended;
  for (auto& [owner, write] : ledger.writes) {
    if (owner.empty() || write.value) continue;
    write.reason.clear();
    ended.emplace_back(write.version, owner);
  }
  std::ranges::sort(ended, std::greater());
  for (std::size_t at = ended_drains_max; at < ended.size(); ++at) ledger.writes.erase(ended[at].second);
}

}  // namespace

/// One owner drains at node A, and another at node B. merge() keeps only the later ledger. So a node that gets both
/// writes a third, which has both drains.
Record Draft::merge_with_drains(const Record& a, const Record& b, const VersionSource& versions) {
  if (!has_drain_ledger(a) && !has_drain_ledger(b)) return merge(a, b);
  Draft draft(merge(a, b), versions);
  draft.ledger_ = DrainLedger::of(a);
  const DrainLedger other = DrainLedger::of(b);
  draft.end_owned_drains_before(other.all_ended);
  for (const auto& [owner, write] : other.writes) keep_later_write(*draft.ledger_, owner, write);
  draft.add_to_ledger(a.override_);
  draft.add_to_ledger(b.override_);
  draft.sum_up_drains();
  return static_cast<Record&&>(draft);
}

void Draft::set_override(Override write, const Version& version, const std::string& owner) {
  write.version = version;
  if (owner.empty()) {
    override_ = model::ShownOverride(std::move(write));
    return;
  }
  if (!ledger_) set_drains_aside();
  keep_later_write(*ledger_, owner, write);
}

void Draft::end_override(const Version& version, const std::string& owner) {
  Override end = owner.empty() ? *override_ : ledger_->writes.at(owner);
  end.ends = end.version;
  end.value.reset();
  set_override(std::move(end), version, owner);
}

void Draft::end_owned_drains_before(const Version& version) {
  if (ledger_) ledger_->all_ended = std::max(ledger_->all_ended, version);
}

void Draft::set_status(Override write, std::optional<Status> reported) {
  write.ends_with_cancel = true;
  set_override(std::move(write), next_version());
  if (!reported) return;
  registration->version = override_->version;
  registration->reported = *reported;
}

void Draft::uncover_crash() {
  if (override_value(*this) != Status::up || !is_unreachable(*this)) return;
  end_override(next_version());
  if (registration->reported != Status::out_of_service) return;
  registration->version = override_->version;
  registration->reported = Status::up;
}

void Draft::set_drains_aside() {
  ledger_ = DrainLedger::of(*this);
  add_to_ledger(override_);
  if (override_ && !has_drain_ledger(*this)) keep_later_write(*ledger_, "", as_ordinary(*override_));
  override_ = unowned_override(*this);
}

void Draft::add_to_ledger(const model::ShownOverride& write) {
  if (!write) return;
  if (!shown_ || is_earlier(*shown_, *write)) shown_ = write;
  if (is_summary(*write)) return;
  keep_later_write(*ledger_, "", as_ordinary(*write));
  if (ends_all_drains(*write)) end_owned_drains_before(write->version);
}

/// Gives the record its ledger, and the override that readers see. It uses a new version only if one of them changes,
/// so nodes that agree write nothing.
void Draft::sum_up_drains() {
  add_to_ledger(override_);
  override_ = shown_;
  for (const auto& [owner, write] : ledger_->writes)
    if (!owner.empty() && write.value && is_ended_by_reason(*this, write)) end_override(next_version(), owner);
  prune(*ledger_);

  const bool shows_summary = shown_ && is_summary(*shown_);
  std::optional<Override> next;
  if (ledger_->has_owners()) {
    next = ledger_->summary();
    if (shows_summary && same_summary(*shown_, *next)) next.reset();
  } else {
    if (shows_summary) next = ledger_->writes[""];
    ledger_->writes.erase("");
  }
  if (!next && ledger_->is_stored_in(*this)) return;
  const Version version = next_version();
  ledger_->store_in(*this, version);
  if (!next) return;

  // The next registration may inherit a status that has ended with the instance.
  const bool has_ended_with_instance = !is_live(*this) && tombstone && tombstone->version() == next->version;
  if (next->ends_with_cancel && is_live(*this) && registration->version == next->version)
    registration->version = version;  // see replaced_status()
  else if (!next->value && !has_ended_with_instance)
    next->ends_with_cancel = false;  // what ends here is a drain
  // It takes the place of the present override in the order of writes, so that those of other nodes still win.
  constexpr Version before_all_writes{1, {}};
  next->ends = shown_ ? first_set(*shown_) : before_all_writes;
  set_override(std::move(*next), version);
  if (is_live(*this)) uncover_crash();
}

}  // namespace muster::core

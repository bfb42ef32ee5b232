#include "server/core/health/check_rounds.hpp"

#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

/// A witness has this long to answer, beyond the time limit of the check.
constexpr Monotonic witness_delay_max{2'000'000};

}  // namespace

void CheckRounds::begin(const Key& key, const CheckTarget& target, std::uint8_t skipped,
                        std::vector<model::Origin> witnesses) {
  const Monotonic patience = target.timeout() + witness_delay_max;
  rounds_[++last_round_] = {{key, hash_of(target), {}}, std::move(witnesses), patience};
  run({settings_.origin, key, last_round_, skipped}, target);
}

void CheckRounds::witness(const model::Origin& peer, const Key& key, const peer::CheckNote& note,
                          const CheckTarget* target) {
  if (target != nullptr && running_.size() < in_flight_max)
    return run({peer, key, note.round, note.result.failed}, *target);
  finish({peer, key, note.round}, {});
}

void CheckRounds::run(Run run, const CheckTarget& target) {
  const auto address = model::parse_ip_address(target.address);
  const bool finds_address = target.awaits_address() && !target.stands_in;  // only within `checks.allow`
  if (target.needs_address() && !finds_address && (!address || !model::may_check(*address, settings_.checks.allow)))
    return finish(run, {model::CheckOutcome::not_allowed});
  begun_.push_back({++total_, target});
  begun_.back().target.skipped = run.skipped;
  run.began = time_.running();
  running_[total_] = std::move(run);
}

void CheckRounds::receive(Checked checked) {
  const auto run = running_.extract(checked.id);
  if (!run) return;
  if (checked.id >= next_slow_ && checked.result.is_silence() && run.mapped().asked_by == settings_.origin)
    slow_.push_back(run.mapped().key);
  finish(run.mapped(),
         checked.result.is_silence() && time_.behind() ? model::CheckResult{} : std::move(checked.result));
}

std::vector<Key> CheckRounds::take_slow(Monotonic after) {
  for (auto next = running_.lower_bound(next_slow_); next != running_.end(); ++next) {
    const auto& [id, run] = *next;
    if (time_.running() < run.began + after) break;
    if (run.asked_by == settings_.origin) slow_.push_back(run.key);
    next_slow_ = id + 1;
  }
  return std::exchange(slow_, {});
}

void CheckRounds::finish(const Run& run, model::CheckResult result) {
  if (run.asked_by != settings_.origin) {
    const peer::CheckNote answer{.step = peer::CheckStep::answer, .round = run.round, .result = std::move(result)};
    to_send_[run.asked_by].emplace_back(run.key, answer);
    return;
  }
  const auto place = rounds_.find(run.round);
  Round& round = place->second;
  if (result.passed()) round.awaited.clear();
  round.results.by_node.emplace_back(settings_.origin.node, std::move(result));
  if (round.awaited.empty()) return end(place);
  const peer::CheckNote ask{.step = peer::CheckStep::ask,
                            .round = run.round,
                            .target = round.results.target_hash,
                            .result = {.failed = run.skipped}};
  for (const model::Origin& witness : round.awaited) to_send_[witness].emplace_back(run.key, ask);
  deadlines_.emplace(time_.awake() + round.patience, run.round);
}

void CheckRounds::receive(const model::Origin& peer, const peer::CheckNote& note) {
  const auto place = rounds_.find(note.round);
  if (place == rounds_.end()) return;
  Round& round = place->second;
  if (round.results.by_node.empty() || std::erase(round.awaited, peer) == 0) return;
  round.results.by_node.emplace_back(peer.node, note.result);
  if (round.awaited.empty() || note.result.passed()) end(place);
}

void CheckRounds::end(Rounds::iterator round) {
  RoundResults& results = round->second.results;
  for (const model::Origin& silent : round->second.awaited)
    results.by_node.emplace_back(silent.node, model::CheckResult{});
  ended_.push_back(std::move(results));
  rounds_.erase(round);
}

void CheckRounds::pass_time() {
  for (; !deadlines_.empty() && deadlines_.begin()->first <= time_.awake(); deadlines_.erase(deadlines_.begin()))
    if (const auto round = rounds_.find(deadlines_.begin()->second); round != rounds_.end()) end(round);
  for (const auto& [peer, notes] : std::exchange(to_send_, {})) {
    if (!membership_.linked(peer)) continue;
    for (auto& part : in_parts(notes)) outbox_.send(peer, peer::CheckNotes{std::move(part)});
  }
}

}  // namespace muster::core

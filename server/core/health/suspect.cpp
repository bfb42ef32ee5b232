#include "server/core/health/suspect.hpp"

#include <algorithm>
#include <chrono>

namespace muster::core {
namespace {

using namespace std::chrono_literals;

constexpr unsigned failures_to_decide = 3;
/// Without a closed connection, a refusal is weaker evidence, and a little more time costs nothing.
constexpr Monotonic between_refusals_after_close = 50ms, between_refusals = 150ms;
constexpr Monotonic after_sample = 1s;
/// A port that fails is probed twice a second for this long beyond its patience, and then once in `follow_up_period`.
constexpr Monotonic pressing_time = 3s, follow_up_period = 2s;
/// After a close, each pause is as long as all earlier ones and the first. The last one begins within `closing_time`.
constexpr Monotonic first_pause_after_close = 400ms, closing_time = 5s;

}  // namespace

void Suspect::hurry(Urgency urgency, Monotonic now) {
  hurried_ = std::min(urgency, hurried_.value_or(urgency));
  hurried_at_ = now;
  counts_from_ = std::min(counts_from_, now);
}

void Suspect::signal_silence(Monotonic since, Monotonic patience) {
  if (has_silence_signal()) return;
  silent_since_ = since;
  patience_ = patience;
}

void Suspect::note_probe(std::optional<ProbeResult> result, Monotonic began) {
  last_probe_ = began;
  was_untried_ = !result;
  if (began >= hurried_at_) hurried_.reset();
  if (!result || result == ProbeResult::connected || began < counts_from_) return;
  if (failures_++ == 0) first_failure_ = began;
  last_failure_ = began;
  is_refusing_ = result == ProbeResult::refused;
  if (is_refusing_) ++refusals_;
}

bool Suspect::note_peer(std::uint64_t node, const peer::PortReport& report) {
  const PeerResult result{report.state == peer::PortState::refused, report.hides};
  const auto [place, is_new] = peers_.try_emplace(node);
  return std::exchange(place->second, result).was_refused != result.was_refused || is_new;
}

std::optional<std::uint64_t> Suspect::confirming_peer() const {
  const auto best = std::ranges::max_element(peers_, {}, [](const auto& item) { return item.second.was_refused; });
  return best != peers_.end() ? std::optional(best->first) : std::nullopt;
}

bool Suspect::is_hidden_at_peer() const {
  return std::ranges::any_of(peers_, [](const auto& item) { return item.second.hides; });
}

void Suspect::note_sample(Majority majority, Monotonic began, Monotonic now) {
  if (majority == Majority::fails) {
    majority_since_ = never;
    majority_lacked_ = now;
  } else if (majority == Majority::responds && majority_since_ == never && failures_ > 0 && began >= first_failure_) {
    majority_since_ = now;
  }
}

bool Suspect::may_be_closing(Monotonic now) const {
  return now - closed_at_ < closing_time;
}

/// Silence while this node was blind does not count.
Monotonic Suspect::decisive_time() const {
  if (!has_silence_signal() || majority_since_ == never) return Monotonic::max();
  return std::max(std::max(silent_since_, majority_lacked_) + patience_, majority_since_ + after_sample);
}

std::optional<Urgency> Suspect::due_probe(Monotonic now, std::optional<Monotonic> lease_period) const {
  if (hurried_) return hurried_;
  const Monotonic waited = now - last_probe_;
  const bool has_closed = closed_at_ != never;
  if (!was_untried_ && (has_closed || has_silence_signal() || lease_period)) {
    const Monotonic pause = has_closed ? between_refusals_after_close : between_refusals;
    if (is_refusing_ && refusals_ < failures_to_decide && waited >= pause) return Urgency::crash;
    // A process that is being killed may accept one more connection, and reset it.
    if (has_closed && failures_ == 1 && !is_refusing_) return Urgency::crash;
  }
  if (has_closed && failures_ == 0 && may_be_closing(last_probe_) &&
      waited >= last_probe_ - closed_at_ + first_pause_after_close)
    return Urgency::crash;
  if (lease_period && now >= counts_from_ && waited >= (failures_ == 1 ? retry_period : *lease_period))
    return Urgency::lease;
  if (has_silence_signal() && !was_untried_ && !is_refusing_) {
    if (failures_ < failures_to_decide && waited >= retry_period) return Urgency::silence;
    if (last_probe_ < decisive_time() && now >= decisive_time()) return Urgency::silence;
  }
  if (!has_silence_signal() && !(has_closed && was_refused())) return std::nullopt;
  const bool is_pressing = now - first_failure_ < patience_ + pressing_time;
  return waited >= (is_pressing ? retry_period : follow_up_period) ? std::optional(Urgency::follow_up) : std::nullopt;
}

bool Suspect::shows_crash(bool needs_peer, bool misses_heartbeat) const {
  if (refusals_ < (is_refusing_ ? failures_to_decide : 1)) return false;
  if (!needs_peer) return true;
  const auto peer = confirming_peer();
  return peer && (peers_.at(*peer).was_refused || !is_refusing_ || misses_heartbeat);
}

bool Suspect::shows_dead_host() const {
  return failures_ >= failures_to_decide && !is_refusing_ && last_failure_ >= decisive_time();
}

}  // namespace muster::core

#include "server/core/cluster/refill.hpp"

#include <algorithm>

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

/// A peer's later end counts only if it is later by more than this. Otherwise the delays of the beacons would add up.
constexpr Monotonic refill_tolerance{3'000'000};

}  // namespace

Monotonic Refill::span_of(std::uint64_t interval_s) {
  return std::min<Monotonic>(Monotonic(std::chrono::seconds(interval_s)) * 4 / 3, span_max);
}

void Refill::pass_time(bool empty, Monotonic now) {
  if (!since_ && !empty) since_ = now;
  if (since_ && now >= *since_ + span_) complete();
}

void Refill::complete() {
  phase_ = RefillPhase::complete;
  awaited_.clear();
}

void Refill::gave_list() {
  if (phase_ == RefillPhase::unread) phase_ = RefillPhase::read;
}

void Refill::sign(std::string_view what, Monotonic now) {
  saw_sign_ = true;
  if (phase_ == RefillPhase::complete || phase_ == RefillPhase::refilling || !applies(Guess::lost_data)) return;
  phase_ = RefillPhase::refilling;
  first_sign_ = what;
  since_ = now;
}

void Refill::earlier_client(Monotonic now) {
  has_met_earlier_client_ = true;
  sign("a client remembers an earlier cluster", now);
}

void Refill::unknown_heartbeat(const model::Key& key, Monotonic now) {
  sign("the unknown instance " + key.service + '/' + key.id + " has sent a heartbeat", now);
  if (phase_ == RefillPhase::refilling && awaited_.size() < awaited_max && awaited_.insert(key).second)
    ++unknown_instances_;
}

void Refill::registered(const model::Key& key, std::uint32_t interval_s) {
  if (awaited_.erase(key) > 0) span_ = std::max(span_, span_of(interval_s));
}

void Refill::hear(const peer::BeaconNotes& notes, Monotonic now) {
  if (notes.refill == RefillPhase::read) gave_list();
  if (notes.refill != RefillPhase::refilling || phase_ == RefillPhase::complete) return;
  const Monotonic left = std::min<Monotonic>(std::chrono::seconds(notes.refill_s), span_max);
  if (phase_ != RefillPhase::refilling) {
    sign("a peer has met a client of an earlier cluster", now);
    span_ = left;
  } else if (now + left > *since_ + span_ + refill_tolerance) {
    span_ = std::min(now + left - *since_, span_max);
  }
}

std::uint64_t Refill::seconds_left(Monotonic now) const {
  if (phase_ != RefillPhase::refilling) return 0;
  const auto left = std::chrono::ceil<std::chrono::seconds>(std::max(*since_ + span_ - now, Monotonic{0}));
  return static_cast<std::uint64_t>(left.count());
}

Completeness Refill::completeness(Monotonic now) const {
  if (phase_ == RefillPhase::refilling) return Completeness::refilling;
  return phase_ != RefillPhase::complete && now - began_ < span_max ? Completeness::unproven : Completeness::complete;
}

}  // namespace muster::core

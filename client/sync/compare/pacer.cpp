#include "client/sync/compare/pacer.hpp"

#include <algorithm>
#include <utility>

namespace muster::sync {
namespace {

using namespace std::chrono_literals;

constexpr auto hold_for_news = 1s;
constexpr auto hold_of_gap = 50ms;  // shorter, since callers miss the copy meanwhile
constexpr auto settled_after = 5s;  // a write that has lasted so long was not undone in a dispute

}  // namespace

Time Pacer::due_at(Note& note, const Step& step, std::size_t write, Pauses pauses, Due& due) {
  if (note.write != write) return note.held_until;
  const int factor = 1 << std::min(note.repeats, 5U);
  if (!note.shown) return note.written + 1s * factor;
  // An original that is there is reason enough for a copy, whoever removes it.
  const bool certain =
      !step.restores && step.write.kind != Write::Kind::remove && step.write.kind != Write::Kind::replace;
  if (certain || (!step.restores && note.repeats < 2)) return std::max(note.held_until, note.written + 50ms * factor);
  if (step.restores) return Time::max();  // a process that reaches the source has removed it again
  if (!std::exchange(note.contested, true)) due.contested.push_back(step.write.key);
  const auto pause = note.removes ? pauses.of_removal : contested_for;
  return note.written + (note.repeats == 2 ? std::min(pause, pauses.first_max) : pause);
}

Pacer::Due Pacer::take(std::vector<Step> steps, Time now, std::size_t count_max, Pauses pauses) {
  Due due;
  for (auto& [key, note] : notes_) note.needed = false;
  for (Step& step : steps) {
    Note& note = notes_[step.write.key];
    note.needed = true;
    const std::size_t write = std::hash<std::string>()(step.write.value) | 1U;
    const Time at = std::max(now, due_at(note, step, write, pauses, due));
    if (at > now || due.steps.size() == count_max) {
      due.again = std::min(at, due.again.value_or(at));
      continue;
    }
    if (note.awaits_list) {
      due.needs_list = true;
      continue;
    }
    note = {.write = write,
            .removes = step.write.kind == Write::Kind::remove,
            .shown = false,
            .needed = true,
            .contested = note.write == write && note.contested,
            .repeats = note.write == write ? note.repeats + 1 : 0,
            .written = now};
    due.again = std::min(now + 1s, due.again.value_or(Time::max()));
    due.steps.push_back(std::move(step));
  }
  std::erase_if(notes_, [](const auto& one) { return one.second.foreign && !one.second.needed; });  // both agree
  return due;
}

void Pacer::untried(const std::string& key) {
  Note& note = notes_[key];
  if (note.repeats == 0) {
    note = {};
    return;
  }
  --note.repeats;
  note.written = {};  // so it is due at once
}

void Pacer::changed(const std::string& key, bool exists, Time now) {
  Note& note = notes_[key];
  const bool awaited = !std::exchange(note.shown, true);
  if (awaited && note.removes != exists) return;
  if (now - note.written > settled_after) note = {};
  note.foreign = true;
  note.held_until = exists && !note.removes ? now + hold_for_news : now + hold_of_gap;
}

void Pacer::hold_for_list(const std::string& key, Time now) {
  const auto note = notes_.find(key);
  if (note == notes_.end() || !note->second.foreign) return;
  note->second.awaits_list = true;
  note->second.held_until = now + hold_for_news;  // a watch that is only a little late must not cost a list
}

bool Pacer::source_listed() {
  bool has_waited = false;
  for (auto& [key, note] : notes_) has_waited = std::exchange(note.awaits_list, false) || has_waited;
  return has_waited;
}

bool Pacer::tidy(Time now) {
  std::erase_if(notes_, [&](const auto& one) {
    return !one.second.needed && now > std::max(one.second.written + settled_after, one.second.held_until);
  });
  return notes_.empty();
}

}  // namespace muster::sync

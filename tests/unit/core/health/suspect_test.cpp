// Goal: which probes show a crash or a dead host, and when the next one is due. Method: a suspect alone.
#include <catch2/catch.hpp>

#include "server/core/health/suspect.hpp"

namespace muster::core::test {

using namespace std::chrono_literals;

TEST_CASE("suspect: three refusals show a crash, or one and then silence") {
  using enum ProbeResult;
  const auto [results, is_crash] = GENERATE(table<std::vector<ProbeResult>, bool>({
      {{refused, refused}, false},
      {{refused, refused, refused}, true},
      {{refused, unknown}, true},
      {{unknown, unknown, unknown}, false},
      {{unknown, unknown, refused}, false},
  }));
  Suspect suspect(0s);
  for (const ProbeResult result : results) suspect.note_probe(result, 1s);
  CHECK(suspect.shows_crash(/*needs_peer=*/false, /*misses_heartbeat=*/false) == is_crash);
}

TEST_CASE("suspect: a peer must be refused too, unless a heartbeat is missing") {
  Suspect suspect(0s);
  for (int i = 0; i < 3; ++i) suspect.note_probe(ProbeResult::refused, 1s);
  CHECK_FALSE(suspect.shows_crash(/*needs_peer=*/true, /*misses_heartbeat=*/true));
  suspect.note_peer(2, {peer::PortState::silent});
  CHECK_FALSE(suspect.shows_crash(/*needs_peer=*/true, /*misses_heartbeat=*/false));
  CHECK(suspect.shows_crash(/*needs_peer=*/true, /*misses_heartbeat=*/true));
  suspect.note_peer(3, {peer::PortState::refused});
  CHECK(suspect.shows_crash(/*needs_peer=*/true, /*misses_heartbeat=*/false));
  CHECK(suspect.confirming_peer() == 3);
}

TEST_CASE("suspect: the probe that shows a dead host begins after the patience, and a second after the sample") {
  const auto [sample_responds, decisive] = GENERATE(table<Monotonic, Monotonic>({{11s, 13500ms}, {13s, 14s}}));
  Suspect suspect(10s);
  suspect.signal_silence(10s, 3500ms);
  Monotonic now = 10s;
  for (; !suspect.shows_dead_host() && now < 20s; now += 100ms) {
    if (now >= sample_responds) suspect.note_sample(Majority::responds, sample_responds, now);
    if (suspect.due_probe(now, std::nullopt)) suspect.note_probe(ProbeResult::unknown, now);
  }
  CHECK(suspect.last_failure() == decisive);
}

TEST_CASE("suspect: failures from before the port was open do not count") {
  Suspect suspect(10s);
  suspect.note_probe(ProbeResult::unknown, 9s);
  CHECK(suspect.failures() == 0);
}

}  // namespace muster::core::test

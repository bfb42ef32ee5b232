#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "proto/model/split.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

enum class Verdict : std::uint8_t { pending, passed, failing };

/// Decides from the reports of callers whether the calls to one version fail clearly more often than those to the
/// others. The caller passes the time.
///
/// It is Wald's sequential test. Each call adds to a *score*: how much more likely its outcome is if the version fails
/// ten calls in a hundred more than the others, than if it fails as often as they do. A high score raises a suspicion,
/// and a low one clears the version. Three rules keep good versions safe:
///
/// * A caller's calls are compared with its own calls to the others, as far as it has made enough. So a database that
///   fails for all versions, or a caller whose calls all fail, adds nothing.
/// * If the service has several callers, the one with the highest score is left out.
/// * A start and a restart fail for a while. So after a suspicion, failures do not count for half a minute. The version
///   is failing only if it is not cleared meanwhile, and new calls then bring the score up again.
class VersionJudge {
 public:
  /// Takes what one caller has seen since its last report.
  void add(const std::string& caller, model::CallCounts own, model::CallCounts others, core::Monotonic now);

  /// Call it once a second.
  void forget_silent_callers(core::Monotonic now);

  Verdict verdict() const;
  /// The calls since the version was last cleared.
  const model::Comparison& comparison() const { return comparison_; }
  /// Those that have reported in the last minute.
  std::size_t callers() const { return callers_.size(); }
  bool knows(const std::string& caller) const { return callers_.contains(caller); }

 private:
  /// Calls to the other versions. They count less as they age.
  struct Baseline {
    double calls = 0, failures = 0;
    core::Monotonic at{0};

    void add(model::CallCounts more, core::Monotonic now, core::Monotonic memory);
    double rate() const { return calls > 0 ? failures / calls : 0; }
  };
  struct Witness {
    Baseline baseline;
    double score = 0;  ///< in this round
  };

  double usual_rate(const Witness& witness, model::CallCounts others) const;
  double score() const;
  void judge(core::Monotonic now);
  void begin_round();

  std::map<std::string, Witness, std::less<>> callers_;
  Baseline baseline_;
  Baseline latest_;  ///< of the last seconds, so that a sudden failure of all versions shows at once
  std::optional<core::Monotonic> suspected_at_;
  bool is_failing_ = false;
  std::uint64_t good_calls_ = 0;  ///< since the last suspicion, also that of a single caller
  model::Comparison comparison_;  ///< since the version was last cleared
};

}  // namespace muster::app

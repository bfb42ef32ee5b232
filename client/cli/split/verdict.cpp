#include "client/cli/split/verdict.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <optional>
#include <thread>

#include "client/cli/duration.hpp"
#include "client/cli/output.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/split/requests.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::chrono::milliseconds between_readings(500);
/// How long a node may lack the split before that means that it has ended.
constexpr std::chrono::seconds replication_patience(3);

/// What the operator has set, and when.
std::string identity_of_split(const Document& split) {
  std::vector<Document> parts{split["since"], split["guard"]};
  for (const Document& group : split["versions"].items()) parts.insert(parts.end(), {group["version"], group["share"]});
  return Document(parts).json();
}

/// Empty if every judged version has passed, and none while that is open.
std::optional<std::string> failure_in_split(const Document& split) {
  std::vector<std::string> failures;
  bool is_open = false;
  for (const Document& group : split["versions"].items()) {
    const Document verdict = group["verdict"];
    const std::string name = group["version"].text() + " of " + shown_service(split["service"].text());
    if (verdict.is("taken_back")) failures.push_back("the guard has taken back " + name);
    if (verdict.is("failing")) failures.push_back(name + " is failing, and keeps its share, since there is no guard");
    is_open = is_open || (verdict && !verdict.is("passed"));
  }
  if (failures.empty() && is_open) return std::nullopt;
  return joined(failures, "; ");
}

/// `2.0 is pending after 120 calls, of which 3 failed`.
std::string pending_text(const Document& split) {
  std::int64_t calls = 0, failures = 0;
  for (const Document& group : split["versions"].items()) {
    calls += group["calls"].number();
    failures += group["failures"].number();
  }
  std::vector<std::string> parts;
  for (const Document& group : split["versions"].items()) {
    if (!group["verdict"] || group["verdict"].is("passed")) continue;
    std::string state = " is pending after " + counted(group["calls"].number(), "call") + ", of which " +
                        group["failures"].text("0") + " failed";
    if (group["failures"].number() > 0) {
      state += std::format(", against {} of {} with the others", failures - group["failures"].number(),
                           calls - group["calls"].number());
    }
    if (group["calls"].number() == 0) state = " is pending, and no caller has reported a call to it";
    if (group["up"].number() == 0) state = " has no instance UP";
    parts.push_back(group["version"].text() + state);
  }
  return joined(parts, "; ");
}

/// Follows one split, at whichever node responds.
class AwaitedSplit {
 public:
  AwaitedSplit(Session& session, const Document& split)
      : session_(session), service_(split["service"].text()), identity_(identity_of_split(split)), last_(split) {}

  const Document& last() const { return last_; }
  /// What the wait is for.
  std::string state() const { return obstacle_.empty() ? pending_text(last_) : obstacle_; }

  /// Asks a node. Returns nothing while the wait goes on.
  std::optional<EndOfWait> read() {
    Document split;
    try {
      split = read_split(session_, service_);
    } catch (const Failure& failure) {
      if (failure.code() != exit_no_node) throw;
      obstacle_ = "no node responds";
      return std::nullopt;
    }
    if (identity_of_split(split) != identity_) return end_by_change(split);
    lacking_since_.reset();
    last_ = split;
    obstacle_ = session_.isolated() ? "only an isolated node responds" : "";
    const auto failure = failure_in_split(split);
    // An isolated node may lack the reports that speak against a version.
    if (!failure || (failure->empty() && session_.isolated())) return std::nullopt;
    return EndOfWait{.split = split, .failure = *failure};
  }

 private:
  /// After a failover, the next node may not have the split yet.
  std::optional<EndOfWait> end_by_change(const Document& split) {
    const auto now = std::chrono::steady_clock::now();
    if (!lacking_since_) lacking_since_ = now;
    const bool is_newer = split["since"].text() > last_["since"].text();
    if (!is_newer && now - *lacking_since_ < replication_patience) {
      obstacle_ = "the node does not have this split";
      return std::nullopt;
    }
    const std::string name = "the split of " + shown_service(service_);
    return EndOfWait{.split = split,
                     .failure = split ? name + " has changed: it was " + origin_of_split(split) : name + " has ended"};
  }

  Session& session_;
  std::string service_;
  std::string identity_;
  Document last_;
  std::string obstacle_;
  std::optional<std::chrono::steady_clock::time_point> lacking_since_;
};

}  // namespace

bool has_judged_version(const Document& split) {
  return std::ranges::any_of(split["versions"].items(), [](const Document& group) { return bool(group["verdict"]); });
}

EndOfWait wait_for_verdict(Session& session, const Document& split, std::chrono::milliseconds timeout) {
  const auto end = std::chrono::steady_clock::now() + timeout;
  AwaitedSplit awaited(session, split);
  Progress progress;
  while (true) {
    if (const auto ended = awaited.read()) return *ended;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
    if (left.count() <= 0)
      return {.split = awaited.last(),
              .failure = "no verdict after " + duration_text(timeout) + ": " + awaited.state()};
    progress.show(awaited.state() + "; " + duration_text(std::chrono::ceil<std::chrono::seconds>(left)) + " left");
    std::this_thread::sleep_for(std::min(left, between_readings));
  }
}

}  // namespace muster::cli

#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/cpp/src/registry/environment.hpp"
#include "client/cpp/src/registry/event_stream.hpp"
#include "client/cpp/src/registry/membership.hpp"

namespace muster::registry {

/// Returns the longest time between two signs of life of a stream.
std::chrono::milliseconds alive_time(const Settings& settings);

/// Returns the time without a sign of life after which a stream has failed.
Duration silence_time(const Settings& settings);

/// What the streams have sent: the list of each service, and the cursor from which the next stream continues.
/// "Watching" in docs/client-contract.md has the rules.
class WatchedLists {
 public:
  /// The services whose lists have changed, with the cause of each removal.
  using Changes = std::map<std::string, Causes>;

  /// Returns the path for the next stream. Forgets what the last one sent without an `id`, and the lists of services
  /// that the next one lacks.
  std::string path(const std::set<std::string>& services, std::chrono::milliseconds alive);

  /// Returns whether the event has an `id`, so that the lists are complete. Then adds what has changed to `changes`.
  /// Returns an error if the event has a wrong format.
  Result<bool> add(const StreamEvent& event, Changes& changes);

  /// Whether the stream has sent more than its beginning. Some proxies let only that pass.
  bool proven() const { return ids_ > 1; }
  bool replaces_polls() const { return proven() || trusted_; }

  /// The last `id` of any stream.
  const std::string& cursor() const { return cursor_; }
  /// By service.
  const std::map<std::string, Instances>& lists() const { return lists_; }

 private:
  /// What an event changes: all instances of a service, or the one with this id.
  struct Change {
    std::string service;
    std::string id;       ///< Empty: all instances.
    Instances instances;  ///< Without the one with this id, that one was removed.
    std::string cause;    ///< Of a removal.
  };

  static Result<Change> change_in(const StreamEvent& event);
  void apply(Change& change, Changes& changes);

  std::string cursor_;
  std::map<std::string, Instances> lists_;
  int ids_ = 0;                  ///< Of the current stream.
  bool trusted_ = false;         ///< Whether the last stream that sent an `id` was proven.
  std::vector<Change> waiting_;  ///< Since the last `id`.
};

/// Determines the time between two streams.
class StreamPause {
 public:
  StreamPause(const Settings& settings, const Environment& environment)
      : settings_(settings), environment_(environment) {}

  /// Returns how long to wait after a stream. `retry`: the node announced the end. `untried`: there is a node whose
  /// stream has not failed.
  Duration after(bool proven, std::optional<std::chrono::milliseconds> retry = {}, bool untried = false);

 private:
  const Settings& settings_;
  const Environment& environment_;
  int failures_ = 0;  ///< In a row.
};

}  // namespace muster::registry

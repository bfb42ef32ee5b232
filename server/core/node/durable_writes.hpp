#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/records/records.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// Sends durable records to the disk, and holds back the reply to a durable write until a disk has it.
///
/// One Save is under way at a time, and the next takes all that has changed meanwhile. Peers are asked only while this
/// node's disk fails or is slow, and the first disk that confirms the write counts.
class DurableWrites {
 public:
  /// What a command gets if no disk takes it.
  enum class Unstored : std::uint8_t {
    not_durable,
    warning,
    error,    ///< although it takes effect
    refusal,  ///< an error, and no effect if the disks are known to fail
  };

  static constexpr Monotonic slow_after{300'000};
  /// With the period of the timer, these stay below 1 s and 5 s.
  static constexpr Monotonic warning_after{800'000}, error_after{4'800'000};
  static constexpr Monotonic retry_period{500'000};

  /// The references must outlive this object. Replies are appended to `replies`.
  DurableWrites(const Settings& settings, const RunningTime& time, const Membership& membership, Outbox& outbox,
                Records& records, std::vector<Reply>& replies);

  /// Call it before the command is executed.
  Unstored classify(const Command& command, const Caller* caller) const;
  bool any_disk_works() const;
  /// Call it after a durable command was executed, and before its reply is passed to reply().
  void await(RequestId id, const Key& key, Unstored unstored);
  /// Passes the reply on, at once unless its request awaits a disk.
  void reply(Reply&& reply);

  void up(const model::Origin& peer);
  void down(const model::Origin& peer);
  /// Call it after the records of the request were merged.
  void receive(const model::Origin& peer, const peer::StoreRequest& request);
  void receive(const model::Origin& peer, const peer::StoreResponse& response);
  void receive(DiskReport report);
  void pass_time();

  Save take_save() { return std::move(next_save_); }

 private:
  struct Write {
    Key key;
    Unstored unstored = Unstored::error;
    std::uint64_t save = 0;                                     ///< the number of the first Save that has it
    Monotonic deadline{0};                                      ///< in awake time, like all times here
    std::optional<std::set<model::Origin>> awaited_peers = {};  ///< not set until they are asked
    std::optional<bool> stored = {};
    std::optional<Reply> reply = {};
  };
  struct PeersWrite {
    model::Origin peer;
    std::uint64_t id = 0;
    std::uint64_t save = 0;
  };

  std::uint64_t save_of_last_change() const { return saves_begun_ + (records_.unsaved().empty() ? 0 : 1); }
  void begin_save();
  void set_failing(bool fails);
  void ask_peers(RequestId id, Write& write);
  bool try_to_finish(RequestId id, Write& write);
  void review();

  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  Outbox& outbox_;
  Records& records_;
  std::vector<Reply>& replies_;

  Save under_way_;
  Save next_save_;  ///< the same, until it is taken
  std::uint64_t saves_begun_ = 0;
  std::uint64_t last_synced_save_ = 0;
  Monotonic save_began_{0};
  Monotonic rest_until_{0};  ///< until then, a save begins only if somebody waits for it
  bool disk_fails_ = false;
  std::map<RequestId, Write> writes_;
  std::deque<PeersWrite> peers_writes_;
  std::map<model::Origin, bool> disk_works_at_;  ///< the linked peers that have one
};

}  // namespace muster::core

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/base/settings.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/node/replica.hpp"
#include "server/core/records/records.hpp"
#include "server/core/records/tombstones.hpp"
#include "server/core/values/update.hpp"

namespace muster::core {

/// Tells readers that follow the registry what has changed. node.hpp documents these functions.
class ChangeFeed {
 public:
  /// The references must outlive this object.
  ChangeFeed(const Settings& settings, const Replication& replication, Records& records, const Tombstones& tombstones,
             const Facts& facts, const Replica& replica)
      : settings_(settings),
        replication_(replication),
        records_(records),
        tombstones_(tombstones),
        facts_(facts),
        replica_(replica) {}

  DeltaViewPtr delta();
  DeltaViewPtr delta_since(std::uint64_t revision) const;
  std::optional<std::vector<ContentChange>> changes(std::string_view service, std::uint64_t revision) const;
  Update everything(const FollowedServices& services) const;
  Update update(const FollowedServices& services, std::uint64_t revision) const;
  Update update(const FollowedServices& services, const Position& position) const;
  bool is_behind(const VersionVector& reader) const;

 private:
  void add_list(const std::string& service, Update& update) const;
  void add_changes(const std::vector<ContentChange>& changes, Update& update) const;
  void add_unknown(const std::string& service, const VersionVector& known, Update& update) const;
  bool lacks_end_of_split(const VersionVector& reader) const;
  bool may_know_lost_writes(const VersionVector& reader) const;

  const Settings& settings_;
  const Replication& replication_;
  Records& records_;
  const Tombstones& tombstones_;
  const Facts& facts_;
  const Replica& replica_;
};

}  // namespace muster::core

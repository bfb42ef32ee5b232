#pragma once

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/node_names.hpp"
#include "server/core/records/records.hpp"

namespace muster::core {

/// What the classes of this folder need of their node. Each is built from a copy, and from the other classes that it
/// calls. All references must outlive it, and `settings` may change.
class NodePart {
 public:
  NodePart(const Settings& settings, const RunningTime& time, const Membership& membership, const NodeNames& names,
           Outbox& outbox, Records& records)
      : settings_(settings), time_(time), membership_(membership), names_(names), outbox_(outbox), records_(records) {}

 protected:
  const Settings& settings_;
  const RunningTime& time_;
  const Membership& membership_;
  const NodeNames& names_;
  Outbox& outbox_;
  Records& records_;
  const Catalog& catalog_ = records_.catalog();
};

}  // namespace muster::core

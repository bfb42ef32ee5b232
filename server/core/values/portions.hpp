#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/split.hpp"
#include "server/core/encoding/facts.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

/// The instances of one version in a split, or those of all versions that it does not name.
struct Portion {
  std::string version;  ///< empty for the others
  model::Share share = 0;
  bool is_taken_back = false;
  std::uint32_t instances = 0;
  std::uint32_t up = 0;        ///< those that are UP, or would be but for the split
  std::uint32_t standing = 0;  ///< those that have weight, and are counted in `up` or are idle reserves
  /// The own weights of those in `up`, without 0, each with its number of instances.
  std::map<std::uint32_t, std::uint32_t> weights = {};
  std::uint64_t weight_sum = 0;

  // The decisions.
  bool is_drained = false;
  double factor = 0;  ///< for the own weights; 0 if they stay as they are

  bool has_share() const { return share > 0 && !is_taken_back; }
  bool gets_its_share() const { return has_share() && weight_sum > 0; }
};

/// Turns the split of a service into the weights and statuses that readers see. Like the use of a reserve, that is each
/// node's own decision, and changes no record. Equal instances give equal decisions at all nodes.
///
/// The weights of a portion add up to its share, so they depend on the number of instances. Each new weight is a change
/// for all readers. To keep those few, the largest portion keeps its factor, and the other factors move in steps.
class Portions {
 public:
  Portions(const model::Split& split, const model::TakenBack& taken_back);

  void count(const Entry& entry, bool adds);
  /// Brings the decisions up to date with the counts. Returns whether they have changed.
  bool decide();

  /// Gives a live entry its allotment, and drains it if need be. Its status must be the one that it has without splits.
  void allot(Entry& entry) const;
  /// Whether the entry has the allotment of the present decisions. Precondition: it has one from this object.
  bool is_settled(const Entry& entry) const;

  /// The others are the last.
  const std::vector<Portion>& all() const { return portions_; }
  /// The place of this version in all().
  std::size_t place_of(std::string_view version) const;
  /// The part of the calls that a portion gets now.
  model::Share present_share(const Portion& portion) const;

 private:
  std::vector<double> factors() const;

  std::vector<Portion> portions_;
  bool is_guarded_ = false;
};

/// All that a node knows of the split of a service.
struct ServiceSplit {
  Fact fact;
  model::Split asked;
  model::TakenBack taken_back;
  const Portions* portions = nullptr;  ///< valid until the node's next event
};

}  // namespace muster::core

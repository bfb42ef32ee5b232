#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/healing/readers/reader.hpp"
#include "tests/sim/cluster/healing/writers/fleet.hpp"

namespace muster::sim::healing {

using Readers = std::vector<std::unique_ptr<Reader>>;

struct Tally {
  std::size_t instances = 0;  ///< verdicts on a registered instance
  std::size_t lists = 0;      ///< verdicts on the list of a reader
  std::map<std::string, std::size_t> exemptions;
  Time slowest_nodes{0};  ///< the longest time from the end of the faults until the nodes were right

  std::string text() const;
};

/// Demands that the nodes come to agree with the model, and then each reader within its healing time.
class Judge {
 public:
  Judge(Site& site, Model& model, const Fleet& fleet, const Readers& readers, Tally& tally)
      : site_(site), model_(model), fleet_(fleet), readers_(readers), tally_(tally), client_(site, "10.0.7.2") {}

  /// Call it when all faults have ended. Runs the site until everything has been right for `hold`, or throws
  /// std::runtime_error.
  void await_healing(Time hold);

 private:
  /// Returns whether any node has had a change since the last call.
  bool follow_changes();
  /// Reads `listing_` from all nodes. Returns why they do not agree, or an empty text.
  std::string read_nodes();
  /// Both return an empty text if all is right.
  std::string fault_of_nodes();
  std::string fault_of(const Reader& reader) const;
  void expect_no_return();
  void close_round();
  [[noreturn]] void fail(const std::string& fault);

  Site& site_;
  Model& model_;
  const Fleet& fleet_;
  const Readers& readers_;
  Tally& tally_;
  Client client_;
  Listing listing_;
  std::string disagreement_;
  Time agreed_{0};  ///< since when the nodes have been right, with this listing
  Time last_eviction_{0};
  std::map<std::size_t, std::size_t> followed_changes_;  ///< by node
  std::set<std::string> evicted_;                        ///< by any node, in this round
  Time round_began_{0};
  std::size_t counted_refusals_ = 0;
};

}  // namespace muster::sim::healing

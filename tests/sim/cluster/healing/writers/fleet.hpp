#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>

#include "tests/sim/cluster/healing/model.hpp"
#include "tests/sim/cluster/healing/writers/writer.hpp"

namespace muster::sim::healing {

/// The processes and their operators. It sends their writes to the nodes, and tells the model what they know of them.
///
/// The writes to one instance follow each other, since only then does the manual say which one wins. So each function
/// does nothing while an earlier write to that instance, or by its Consul agent, is under way.
class Fleet {
 public:
  static constexpr const char* ingress = "10.0.2.1";

  /// `gap` is the time between two writes to an instance. It must exceed the skew of the nodes' clocks.
  Fleet(Site& site, Model& model, Time gap);

  /// Does nothing if the instance runs, or if its service has another one at that address and port.
  void start(const Instance& instance);
  void kill(const Instance& instance);
  /// Stops the process if it runs, and deregisters it.
  void remove(const Instance& instance);
  void set(const Instance& instance, Part part, int value);
  /// A stranger copies the id and the host of this instance into its own service, and drains that. The model is not
  /// told, since it must change nothing.
  void imitate(Instance instance);
  /// Makes so many changes that deltas become short, and small logs overflow.
  void patch_often(const Instance& instance);
  /// Call it when all nodes lose their data. The durable instances end with it, since nobody registers them again.
  void give_up_durable_data();
  void stop_ingress(Time length) { ingress_returns_ = site_.now() + length; }

  bool is_writing() const { return !busy_.empty(); }
  /// How many writes of operators the nodes have refused, as they do for an instance that they do not know.
  std::size_t refused_writes() const { return refused_writes_; }
  Time gap() const { return gap_; }

 private:
  bool begin_write(const Instance& instance, const std::string& what);
  void end_write(const Instance& instance);
  void allow_for_lost_removal(const std::string& key);
  void patch(Client& client, const Instance& instance, int left);

  Site& site_;
  Model& model_;
  const Time gap_;
  std::deque<Writer> writers_;
  std::map<std::string, Writer*> last_writers_;  ///< by key
  std::deque<Client> operators_;
  std::set<std::string> busy_;
  Time ingress_returns_{0};
  std::size_t refused_writes_ = 0;
};

}  // namespace muster::sim::healing

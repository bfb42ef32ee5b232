#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "tests/sim/cluster/healing/instance.hpp"
#include "tests/sim/schedule.hpp"

namespace muster::sim::healing {

/// What is right, by the manual. It is told what processes and operators have done, and uses no code of the daemon.
class Model {
 public:
  /// The values that a part may have. There are several only for the reason in `exemption`.
  struct Values {
    std::set<int> possible{unset};
    std::string exemption = {};
    bool may_flip = false;  ///< a listing does not settle it, since an old snapshot can still bring the tombstone back
  };
  struct Record {
    Instance instance;
    bool runs = false;
    bool registered = false;  ///< a lease counts only while its process runs
    Time stopped{0};
    std::optional<Time> gone;  ///< since when it is known that no node lists it
    std::map<Part, Values> parts;
  };

  /// Nacos's offline state outlasts its instance by a minute, but only with the tombstone. `sure_memory` is how long
  /// the nodes keep both for certain.
  explicit Model(Time sure_memory) : sure_memory_(sure_memory) {}

  void start(const Instance& instance);
  /// A node has accepted an instance that was not registered before its start.
  void note_return(const std::string& key, Time now);
  void stop(const std::string& key, Time now);
  /// The instance has left the registry. With an exemption, that is not certain.
  void remove(const std::string& key, const std::string& exemption = {});
  /// Some node has evicted the instance. Others may have kept it, since it renewed there.
  void note_eviction(const std::string& key);
  /// All nodes have lost their data.
  void forget_parts();
  /// Whether an instance with another id has ever had this one's service, address and port.
  bool has_shared_its_place(const Instance& instance) const;
  void unregister(const std::string& key) { records_.at(key).registered = false; }
  /// With an exemption, the part may also have kept its value.
  void set(const std::string& key, Part part, int value, const std::string& exemption = {});

  const std::map<std::string, Record>& records() const { return records_; }
  bool listens(const std::string& endpoint) const;
  /// Whether only durable instances have ever been this target, and all of them were deregistered before that time.
  bool was_removed_before(const Target& target, Time time) const;

  /// Returns what is wrong with the instances of a node, or an empty text.
  std::string fault_in(const Listing& listing) const;
  /// Why there is more than one right way to list this instance, or an empty text.
  std::string exemption_of(const Record& record) const;
  /// Takes a listing without a fault as the outcome of what was uncertain.
  void settle(const Listing& listing, Time now);
  /// What a reader must have if the nodes have this listing. An empty `service` stands for all.
  List list_for(const Listing& listing, Api api, const std::string& service) const;

 private:
  /// After an outage, the nodes cannot tell a new name of its process from another program that has got its port.
  bool may_seem_succeeded(const Instance& instance) const;
  /// The weights with which the instance may be UP, and `unset` if it may get no calls.
  std::set<int> outcomes(const Record& record) const;

  Time sure_memory_;
  std::map<std::string, Record> records_;
  std::vector<Instance> ever_started_;
};

}  // namespace muster::sim::healing

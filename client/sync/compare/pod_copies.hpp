#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/sync/compare/compare.hpp"

namespace muster::sync {

/// Returns the copy with the status of this original, and otherwise as it is.
Entry with_status_of(const Entry& original, Entry copy);

/// Decides the port and the id of the copies of pods, for one comparison of one service. Both depend on the copies
/// that muster has, so that the processes of a link agree, also after a restart.
class PodCopies {
 public:
  /// The arguments outlive it. `all_pods` may be null.
  PodCopies(const ServiceState& state, const PodHistory* all_pods, const std::string& link);

  /// Returns the originals with their ports, and only one for each address. `hosts` limits them, unless it is null.
  /// Adds to the plan what is skipped, and advice.
  Items originals(const std::set<std::string>* hosts, Plan& plan) const;

  /// Returns the id for the copy of such an original. Call it once for each. The id is `copy_id`, except that an id
  /// which an operator has drained or changed stays with its pod, and is never given to another one.
  std::string take_id(const Entry& original);
  /// Leaves out the metadata that release 0.5.0 did not write, if that has made the copy with this id. An upgrade then
  /// rewrites nothing.
  void keep_form_of_earlier_release(Entry& copy) const;

 private:
  /// The copies at the host of this original that may be from its Service.
  std::vector<const Entry*> copies_at_host(const Entry& original) const;
  /// Returns the original with each port that it should have. Usually that is one.
  Result<std::vector<Entry>> with_ports(const Entry& original) const;
  Result<NamedPort> choose_port(const Entry& original) const;
  std::vector<Entry> as_copied(const Entry& original) const;
  void keep_last_good_values(Entry& original) const;

  std::string id_suffix(const Entry& original) const;
  bool is_copy_of(const Entry& copy, const Entry& original) const;
  bool has_original(const Entry& copy) const;

  const ServiceState& state_;
  const PodHistory* all_pods_;
  const std::string& link_;
  /// The copies that an operator has changed, also absent ones, by the name of their pod.
  std::multimap<std::string, const Entry*> changed_;
  std::set<std::string> changed_ids_;
  std::set<std::string> taken_ids_;
};

}  // namespace muster::sync

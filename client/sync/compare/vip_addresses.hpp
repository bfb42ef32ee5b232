#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/sync/compare/state.hpp"

namespace muster::sync {

/// Returns the names in a list with commas, each once and in lower case, except that of the service.
std::vector<std::string> other_names_in(const std::string& list, const std::string& service);

/// Knows which services in muster have which names, so that an import does not attract the callers of another one.
/// The source has checked an original's VIP addresses only against its own services, and muster checks those of a
/// copy only against the link's token, which covers many teams. All names are in lower case.
class VipAddresses {
 public:
  // These take the news of all services in muster. They return the names that a service may have gained or lost.
  std::vector<std::string> listed(const std::string& service, const Items& items);
  /// `item` is null if the instance was removed.
  std::vector<std::string> changed(const std::string& service, const std::string& id, const Item* item);
  std::vector<std::string> services() const { return keys_of(names_); }

  /// Counts an original of the source that has come (1) or gone (-1).
  void count_wanted(const std::string& service, const Entry& original, int change);
  /// The services whose originals have this VIP address.
  std::vector<std::string> wanting(const std::string& name) const;

  /// Removes the VIP addresses that only other services have in muster, and returns them.
  std::vector<std::string> drop_foreign(Entry& copy) const;

 private:
  /// The number of instances, by name and service.
  using Counts = std::map<std::string, std::map<std::string, int>>;

  /// Returns whether the service has gained or lost the name.
  static bool count(Counts& counts, const std::string& name, const std::string& service, int change);

  std::map<std::string, std::map<std::string, std::vector<std::string>>> names_;  ///< by service and id
  Counts held_;
  Counts wanted_;
};

}  // namespace muster::sync

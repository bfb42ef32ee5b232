#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "client/sync/compare/compare.hpp"
#include "client/sync/compare/forms.hpp"
#include "client/sync/compare/hidden_keys.hpp"
#include "client/sync/compare/pacer.hpp"

namespace muster::sync {

/// What both sides hold, by service, and which services must be compared again. It has no clock and does no I/O.
/// Names of services are in lower case.
class Mirror {
 public:
  /// `warn` hears once of each entry that is skipped. The first two arguments outlive the mirror.
  Mirror(const Link& link, const Layout& layout, std::function<void(const std::string&)> warn);

  /// Call it after the news of a complete read, and when a side is lost.
  void set_source(Side side, Source source);
  Source source(Side side) const { return sources_[side]; }

  /// The present imports have been without their source for too long, and become stale.
  void outdate_imports();
  /// The imports whose ports may decide whether they are stale, service by service.
  std::vector<CopyAddress> imports_to_try() const;
  /// Takes the results for whole services, and returns the imports that become stale.
  ///
  /// With `Link::keeps_stale`, each failed port counts, since it only anticipates the limit. Other links may be without
  /// their source for ever, so a firewall must not hide an instance: a port counts only if it was open before, or if
  /// half of its service's ports are open. And a stale copy returns when its port opens.
  std::vector<CopyAddress> ports_tried(const TriedPorts& ports);

  /// Until this time, an original that the side does not list may exist all the same. Call it before the news of a
  /// list that may lack some.
  void doubt(Side side, Time until);
  /// Sets `NAMESPACE@@GROUP@@`, with which the link's services begin in muster.
  /// `records` are all keys of the other registry.
  void set_scope(std::string scope, std::map<std::string, std::string> records);
  /// Whether some copy shows that the link has had this scope. Precondition: it has none now.
  bool has_copies_in_scope(const std::string& scope) const;
  /// Plans skip imports above these limits, instead of leaving that to muster.
  void set_limits(const model::InstanceLimits& limits) { limits_ = limits; }

  /// If `data_lost`, the keys that the list lacks were not seen to go.
  void other_listed(std::map<std::string, std::string> records, bool data_lost = false);
  void other_hidden(const std::set<std::string>& keys, const std::string& why, Time now);
  /// Gives up the services that the other registry has hidden for `limit`. Returns when the next one is due.
  Time give_up_hidden(std::chrono::milliseconds limit, Time now);
  void other_changed(const std::string& key, const std::optional<std::string>& value, Time now);
  /// `doubted_at` is the present time if the node may have lost its data. The originals that the list lacks are then
  /// preserved for their lease duration, in which those that still run register again.
  void muster_listed(const std::string& service, Items items, std::optional<Time> doubted_at = {});
  /// `cancelled`: somebody has removed it on purpose.
  void muster_changed(const std::string& service, const std::string& id, std::optional<Item> item, bool cancelled,
                      Time now);
  /// An original with this address has been removed before the watch began.
  void ended(Side side, const std::string& service, const std::string& address);
  /// muster keeps a drain for this copy of a pod, which is not registered now.
  void add_absent_drain(const Entry& copy);
  /// muster has refused this import, so its original counts as skipped for as long as the step is needed.
  void skip_import(const std::string& service, const std::string& id, std::string why);
  /// Empties all other services of muster.
  void muster_has_only(const std::set<std::string>& services, std::optional<Time> doubted_at = {});

  /// Returns the host names of the other registry that have appeared since the last call.
  std::vector<std::string> take_new_hosts() { return std::exchange(new_hosts_, {}); }
  std::vector<std::string> hosts() const;
  void resolved(const std::string& host, const std::string& ip);
  bool resolves() const { return addresses_.size() < hosts_.size(); }

  /// Returns a service that has changed or has a step that is due, the oldest first.
  std::optional<std::string> next_service(Time now);
  /// When `next_service` has the next result, unless news comes.
  Time next_time() const;
  std::vector<std::string> services() const;

  /// Compares, and reports originals that cannot be copied. The plan has only advice that is new.
  Plan plan(Side side, const std::string& service);
  /// Returns the steps of that plan that are due, and remembers when to compare again.
  std::vector<Step> pace(Side side, const std::string& service, std::vector<Step> steps, Time now);
  /// Returns true once when steps begin to wait for a new list of the other registry.
  bool take_list_request() { return needs_list_ && !std::exchange(has_requested_list_, true); }
  /// A step that `pace` has returned was not sent, so it does not count as an attempt.
  void untried(Side side, const std::string& service, const std::string& key);
  void compare_at(const std::string& service, Time time);
  /// Forgets services and notes that no longer matter. Its cost grows with all services, so call it rarely.
  void tidy(Time now);

  /// Whether a side has an original of a service that matches the pattern.
  bool has_original(Side side, std::string_view pattern) const;
  bool exports_held() const { return link_.writes.other && !above_services_.empty(); }
  std::size_t copies(Side side) const { return copies_[side]; }
  /// The number of services with `Plan::keeps_unnamed_port`.
  std::size_t unnamed_ports() const { return with_unnamed_port_.size(); }
  /// One list for each service.
  std::vector<std::vector<std::string>> keys_of_copies(Side side) const;
  /// The entries of this side that cannot be read or copied.
  std::size_t skipped(Side side) const;
  /// The keys of the other registry that cannot be read, with the reason.
  std::map<std::string, std::string> unreadable() const;
  /// A key that hides all originals of a service that the link needs, or nothing.
  std::string hidden_service_key() const;
  Forms& forms() { return forms_; }

 private:
  struct Service {
    ServiceState state;
    BySide<Pacer> pacers;
    BySide<std::map<std::string, std::string>> skipped;
    std::map<std::string, std::string> why_not_imported;  ///< why muster has refused imports, by id
    std::map<std::string, Time> preserved;                ///< originals that muster has lost, and when they end
    std::optional<Time> stale_marks_stand_at;             ///< absent once that time has come
    /// The only hosts whose imports may need a step. Absent if all must be compared.
    std::optional<std::set<std::string>> unsettled_hosts;
    bool queued = false;
    Time again = Time::max();
  };

  /// `now` is absent for the items of a list, since nobody knows how old these are.
  void set(Side side, const std::string& service, const std::string& key, std::optional<Item> item,
           std::optional<Time> now);
  /// Returns whether the import is there, and not stale yet.
  bool outdate_import(const std::string& service, const std::string& id);
  void note_heard(Service& service, const Item& original) const;
  /// Compares the services again whose imports may gain or lose one of these VIP addresses.
  void queue_users_of(const std::vector<std::string>& names);
  void note_end(Side side, const std::string& service, const Item& original);
  /// Removes an item of the other registry, although its original may still be there.
  void lose_sight(const std::string& key);
  void mark_outdated(Side side, Service& service);
  Source unseen(Side side, const std::string& service) const;
  std::string service_in_muster(const std::string& spelled) const;
  /// Returns the name in the other registry. Empty for a service outside the scope.
  std::string without_scope(const std::string& service) const;
  /// The known services with a name as `HiddenKeys` has it.
  std::vector<std::string> services_named(const std::string& name) const;
  void report_skipped(Side side, const std::string& service, const Plan& plan);
  void set_other(const std::string& key, const std::optional<std::string>& value, std::optional<Time> now);
  std::optional<Item> read(const std::string& key, const std::string& value);
  void set_above_services(const std::string& key, bool is_above);
  void set_obstacle(const std::string& key, std::optional<Obstacle> obstacle);
  void set_damaged(const std::string& key, bool is_damaged);
  void set_folder(const std::string& key, bool exists);
  void set_list(const std::string& key, const std::string& value, std::optional<Time> now);
  void count_host(const std::string& service, const Item& item, int change);
  void end_preservation(const std::string& service, Time now);
  /// All of the service is compared again.
  void queue(const std::string& service);
  /// Of its imports, only those of the unsettled hosts are compared again.
  void queue_unsettled(const std::string& service);

  const Link& link_;
  const Layout& layout_;
  std::function<void(const std::string&)> warn_;
  BySide<Source> sources_{Source::unreachable, Source::unreachable};
  BySide<std::optional<Time>> doubted_until_;
  HiddenKeys hidden_{link_, layout_};
  std::string why_hidden_;
  Forms forms_{link_, layout_};
  VipAddresses vip_addresses_;
  PodHistory all_pods_;
  std::set<std::string> with_unnamed_port_;  ///< services
  std::string scope_;
  std::optional<model::InstanceLimits> limits_;
  std::map<std::string, Service> services_;
  std::map<std::string, std::string> service_of_damaged_;
  std::map<std::string, std::string> service_of_folder_;
  std::map<std::string, std::string> service_of_key_;
  std::map<std::string, std::string> service_of_obstacle_;
  std::map<std::string, std::string> unreadable_;  ///< the reason, by key
  std::set<std::string> above_services_;           ///< keys
  std::set<std::string> advised_;
  std::map<std::string, std::string> lists_;
  std::map<std::string, std::set<std::string>> list_users_;
  std::map<std::string, std::map<std::string, int>> hosts_;  ///< how often each service has the name
  std::map<std::string, std::string> addresses_;
  std::vector<std::string> new_hosts_;
  std::deque<std::string> queue_;
  std::set<std::pair<Time, std::string>> timers_;
  BySide<std::size_t> copies_;
  BySide<std::size_t> skipped_;
  bool needs_list_ = false;
  bool has_requested_list_ = false;
};

}  // namespace muster::sync

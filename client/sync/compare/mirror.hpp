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

  void other_listed(std::map<std::string, std::string> records);
  void other_changed(const std::string& key, const std::optional<std::string>& value, Time now);
  /// `doubted_at` is the present time if the node may have lost its data. The originals that the list lacks are then
  /// preserved for their lease duration, in which those that still run register again.
  void muster_listed(const std::string& service, Items items, std::optional<Time> doubted_at = {});
  /// `cancelled`: somebody has removed it on purpose.
  void muster_changed(const std::string& service, const std::string& id, std::optional<Item> item, bool cancelled,
                      Time now);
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
  /// A step that `pace` has returned was not sent, so it does not count as an attempt.
  void untried(Side side, const std::string& service, const std::string& key);
  void compare_at(const std::string& service, Time time);
  /// Forgets services and notes that no longer matter. Its cost grows with all services, so call it rarely.
  void tidy(Time now);

  /// Whether a side has an original of a service that matches the pattern.
  bool has_original(Side side, std::string_view pattern) const;
  bool exports_held() const { return link_.writes.other && !above_services_.empty(); }
  std::size_t copies(Side side) const { return copies_[side]; }
  /// One list for each service.
  std::vector<std::vector<std::string>> keys_of_copies(Side side) const;
  /// The entries of this side that cannot be read or copied.
  std::size_t skipped(Side side) const { return skipped_[side] + (side == Side::other ? unreadable_.size() : 0); }

 private:
  struct Service {
    ServiceState state;
    BySide<Pacer> pacers;
    BySide<std::map<std::string, std::string>> skipped;
    std::map<std::string, Time> preserved;  ///< originals that muster has lost, and when they end
    bool queued = false;
    Time again = Time::max();
  };

  /// `now` is absent for the items of a list, since nobody knows how old these are.
  void set(Side side, const std::string& service, const std::string& key, std::optional<Item> item,
           std::optional<Time> now);
  void set_other(const std::string& key, const std::optional<std::string>& value, std::optional<Time> now);
  std::optional<Item> read(const std::string& key, const std::string& value);
  void set_above_services(const std::string& key, bool is_above);
  void set_obstacle(const std::string& key, std::optional<Obstacle> obstacle);
  void set_list(const std::string& key, const std::string& value, std::optional<Time> now);
  void count_host(const std::string& service, const Item& item, int change);
  void end_preservation(const std::string& service, Time now);
  void queue(const std::string& service);

  const Link& link_;
  const Layout& layout_;
  std::function<void(const std::string&)> warn_;
  BySide<Source> sources_{Source::unreachable, Source::unreachable};
  std::map<std::string, Service> services_;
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
};

}  // namespace muster::sync

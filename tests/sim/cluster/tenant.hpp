#pragma once

#include <cstddef>

#include "tests/sim/apis.hpp"
#include "tests/sim/cluster/cluster.hpp"

namespace muster::sim {

/// Receives every request of a client and its response.
class Witness {
 public:
  virtual void asked(const core::Command& command) = 0;
  virtual void answered(std::size_t machine, const core::Command& command, const core::Outcome& outcome) = 0;

 protected:
  ~Witness() = default;
};

/// The program behind one instance, with a list of all nodes. It registers, and renews at the node that responded last.
/// If that node does not respond, it tries the next one. If the node does not know the instance, it registers again.
/// After a cancel it registers as a new incarnation.
class Tenant {
 public:
  static constexpr std::uint32_t interval_s = 5;
  static constexpr std::uint32_t duration_s = 15;

  Tenant(Cluster& cluster, core::Key key, std::size_t home);

  void report_to(Witness& witness) { witness_ = &witness; }
  /// Makes the program behave as muster's clients do: it prefers nodes that are not isolated. Call it before start().
  void avoid_isolated_nodes() { avoids_isolated_ = true; }
  /// Only responses of the native API announce an isolation. Call it before start().
  void use_api(Api api) { api_ = api; }
  /// Makes the program pick a node at random for each request.
  void roam() { roams_ = true; }
  void stop_roaming_at(std::size_t home) {
    roams_ = false;
    home_ = home;
  }
  /// Makes the program renew periodically from now on.
  void start();
  /// Sends the request that is due: a registration, a renewal or a cancel.
  void act();

  void join();
  void leave();  ///< cancels the registration
  /// From now on, the program only renews, and does not register again after a 404.
  void stop_registering() { may_register_ = false; }
  void die() { running_ = false; }  ///< stops without a cancel
  void move(std::size_t home) { home_ = home; }
  std::size_t home() const { return home_; }
  void set_payload(std::string text);  ///< registers with this payload

  const core::Key& key() const { return key_; }
  /// Whether the program runs and wants its instance to be listed.
  bool wants() const { return running_ && wants_; }
  core::Incarnation incarnation() const { return incarnation_; }

 private:
  std::optional<core::Outcome> ask(const core::Command& command);
  bool register_instance();
  void renew_later();

  Cluster& cluster_;
  Witness* witness_ = nullptr;
  core::Key key_;
  std::size_t home_;
  core::Incarnation incarnation_ = 1;
  std::string payload_ = "one";
  Api api_ = Api::native;
  bool avoids_isolated_ = false;
  bool roams_ = false;
  bool running_ = true;
  bool wants_ = true;
  bool may_register_ = true;
  bool registered_ = false;
  bool cancel_due_ = false;
};

}  // namespace muster::sim

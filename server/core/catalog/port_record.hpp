#pragma once

#include <cstdint>

namespace muster::core {

class Catalog;

enum class Port : std::uint8_t { unknown, open, silent, refused };

/// All that this node knows about the port of an instance. Only PortWatch writes it.
class PortRecord {
 public:
  /// What the probes or checks have found since the lease has been overdue.
  Port state() const { return state_; }
  bool is_closed() const { return state_ == Port::silent || state_ == Port::refused; }
  /// Whether this node has ever connected to the port.
  bool was_reached() const { return contact_ == Contact::made; }
  /// Whether probes go to the second of the instance's two ports.
  bool is_second() const { return is_second_ && contact_ != Contact::none; }
  /// Whether the instance has called from the host that it registered, which allows probes outside the allowed
  /// networks.
  bool is_at_own_address() const { return is_at_own_address_; }
  /// Whether the lease or the check has shown the instance dead while others served, and it has given no sign of life
  /// since.
  bool was_found_dead() const { return was_found_dead_; }
  /// Whether SilentHosts waits for an answer from the instance.
  bool is_suspected() const { return is_suspected_; }
  /// Whether SilentHosts hides the instance. That does not depend on its lease.
  bool is_on_silent_host() const { return is_on_silent_host_; }

  /// Lets the catalog, which knows when a lease is no longer overdue, end the results.
  class LeaseRecovered {
    friend class Catalog;
    LeaseRecovered() = default;
  };
  void forget_results(LeaseRecovered /*proof*/) {
    state_ = Port::unknown, is_watched_ = was_found_dead_ = false;
    if (contact_ == Contact::made_by_peer && !is_suspected_) contact_ = Contact::none;
  }

 private:
  friend class PortWatch;
  /// Who has connected to the port. With `permitted`, this node may try, and has not succeeded yet.
  enum class Contact : std::uint8_t { none, permitted, made_by_peer, made };

  Contact contact_ = Contact::none;
  Port state_ = Port::unknown;
  bool awaits_first_contact_ : 1 = false;  ///< that probe waits or runs
  bool is_watched_ : 1 = false;            ///< a look goes on because the lease is overdue
  bool is_suspected_ : 1 = false;          ///< a look goes on for SilentHosts
  bool is_on_silent_host_ : 1 = false;
  bool is_second_ : 1 = false;
  bool is_at_own_address_ : 1 = false;
  bool was_found_dead_ : 1 = false;
};

}  // namespace muster::core

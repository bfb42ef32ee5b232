#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/intrusive/list.hpp>

#include "server/net/io/precedence.hpp"

namespace muster::net {

/// Decides in which order TLS handshakes take their steps, each of which can cost milliseconds. They share turns of
/// about a millisecond, between which the loop does its other work. Call every member on the loop.
///
/// * Networks take one step each, in a ring. Newcomers get every other step, so a client does
///   not wait for a flood from elsewhere.
/// * Among newcomers, and within a network, the oldest and the newest alternate. While the server is behind, the
///   oldest get only one step in eight: they are about to give up, and most work for them is wasted. For the same
///   reason, a newcomer whose client has given up and returns then counts as the newest.
/// * Handshakes that have begun get four steps in five, so they end before their clients give up.
/// * While the server is behind, handshakes whose connection is over a second old are late. They get one step in
///   sixteen, and those that no other needs.
///
/// muster's own clients give up after 2 s, but others, such as Eureka's, would wait until the overload ends. So a
/// client that has waited longer for its first step is *patient*. Patient clients get every other step, oldest first
/// within each network, and the rules above divide the remaining steps.
class HandshakeTurns : public std::enable_shared_from_this<HandshakeTurns> {
 public:
  using Hook = boost::intrusive::list_base_hook<boost::intrusive::tag<HandshakeTurns>,
                                                boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  struct ArrivalTag;
  using ArrivalHook = boost::intrusive::list_base_hook<boost::intrusive::tag<ArrivalTag>,
                                                       boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

  /// It stops waiting when it is destroyed.
  class Waiting : public Hook, public ArrivalHook {
   public:
    /// Takes one step. May destroy this object, or add it again.
    virtual void on_turn() = 0;

   protected:
    explicit Waiting(std::chrono::steady_clock::time_point connected = std::chrono::steady_clock::now())
        : connected_(connected) {}
    virtual ~Waiting() = default;

   private:
    friend HandshakeTurns;
    std::chrono::steady_clock::time_point connected_;
    std::uint64_t network_key_ = 0;
    bool is_patient_ = false;
  };

  HandshakeTurns(boost::asio::io_context& loop, std::shared_ptr<Precedence> precedence)
      : loop_(loop), precedence_(std::move(precedence)) {}

  /// Returns what the other members take as `network`. Here, `network` is network_of() the `address`.
  static std::uint64_t network_key(std::uint64_t network, std::string_view address);

  /// Calls on_turn() once, later. Does nothing if it waits already. `begun` says whether it has had a turn.
  void add(Waiting& waiting, std::uint64_t network, bool begun);

  /// Says that a handshake has led to an admitted request. Its network is a newcomer again, unless handshakes wait
  /// there.
  void note_admitted(std::uint64_t network);

 private:
  template <typename Item, typename ItsHook = Hook>
  using List =
      boost::intrusive::list<Item, boost::intrusive::base_hook<ItsHook>, boost::intrusive::constant_time_size<false>>;

  class Queue {
   public:
    void add(Waiting& waiting, std::uint64_t network, bool behind);
    /// Returns null if nobody waits. The oldest gets one of `steps_per_oldest`.
    Waiting* take(unsigned steps_per_oldest);
    void forget_if_idle(std::uint64_t network);

   private:
    struct Network : Hook {
      std::uint64_t id = 0;
      List<Waiting> waiting;
      unsigned steps = 0;
      bool idle = false;     ///< it is in `idle_`
      bool newcomer = true;  ///< it is in `newcomers_`
    };

    std::unordered_map<std::uint64_t, Network> networks_;  ///< each is in one of the three lists
    List<Network> newcomers_;
    List<Network> ring_;
    List<Network> idle_;  ///< they return to the ring, not as newcomers; forgotten when nobody waits
    bool ring_is_next_ = false;
    unsigned newcomer_steps_ = 0;
  };

  void post_turn();
  void take_turn();
  Waiting* take_next();
  void find_patient();
  Waiting* take_impatient();
  Waiting* take_in_time(unsigned steps_per_oldest);

  boost::asio::io_context& loop_;
  const std::shared_ptr<Precedence> precedence_;
  Queue new_;
  Queue begun_;
  Queue late_;
  Queue patient_;
  List<Waiting, ArrivalHook> arrivals_;  ///< those of `new_` and `late_` that have had no step, oldest first
  bool patient_is_next_ = false;
  unsigned steps_ = 0;
  unsigned steps_since_late_ = 0;
  bool running_ = false;  ///< a turn is posted or runs
};

}  // namespace muster::net

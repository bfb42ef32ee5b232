#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "proto/model/version.hpp"

namespace muster::app {

/// Holds back the response to a write until the socket of one peer has accepted it, so that the write survives the
/// death of this process. Call every member on the registry loop.
class FlushWaits {
 public:
  /// The longest time that a client waits for its write to be flushed to a peer's socket.
  static constexpr std::chrono::milliseconds flush_patience{20};

  explicit FlushWaits(boost::asio::io_context& loop) : deadline_(loop) {}

  void link_up(const model::Origin& peer) { links_[peer] = {}; }
  void link_down(const model::Origin& peer) { links_.erase(peer); }
  /// Call it for each write of this node, and then note_sent() for each link that has queued it.
  void begin_write() { ++writes_; }
  void note_sent(const model::Origin& peer, std::uint64_t number) {
    links_.at(peer).unflushed.push_back({number, writes_});
  }
  /// The socket of this link has accepted the messages up to the number `flushed`.
  void note_flushed(const model::Origin& origin, std::uint64_t flushed);
  /// See PeerTransport::on_flushed().
  void wait(std::function<void()> done);
  void release_all() { release(writes_); }
  /// How many writes were answered before the socket of any peer had accepted them.
  std::uint64_t writes_unflushed() const { return writes_unflushed_; }

 private:
  struct Sent {
    std::uint64_t number;  ///< number of the message within its link
    std::uint64_t write;   ///< the value of writes_ when the message was sent
  };
  struct Link {
    std::deque<Sent> unflushed;
    /// A client has waited for this link in vain. No client waits for it again until it accepts data.
    bool slow = false;
  };
  struct Waiting {
    std::uint64_t write;
    std::chrono::steady_clock::time_point until;
    std::function<void()> done;
  };

  bool has_writable_peer() const;
  void release(std::uint64_t write);
  void await_deadline();

  std::map<model::Origin, Link> links_;
  std::uint64_t writes_ = 0;
  std::deque<Waiting> waiting_;  ///< ordered by write, and so by deadline
  boost::asio::steady_timer deadline_;
  bool deadline_set_ = false;
  std::uint64_t writes_unflushed_ = 0;
};

}  // namespace muster::app

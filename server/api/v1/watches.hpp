#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "proto/model/limits.hpp"
#include "proto/peer/watchers.hpp"
#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/long_poll.hpp"
#include "server/api/v1/watch_query.hpp"
#include "server/api/v1/watch_updates.hpp"
#include "server/api/watch/watch_hub.hpp"

namespace muster::api::v1 {

/// Responds with the problem. But a browser's EventSource stops for good after any status other than 200. So it gets a
/// stream that ends at once, and connects again.
void ask_to_return(const Exchange& exchange, const Problem& problem);

class Watches;

/// One stream of events. It sends what has changed since its revision: after a change, and when a slow client has
/// caught up. So a slow client gets the last state of each instance, but perhaps not those in between.
class WatchStream final : public Waiter, public LongRequest {
 public:
  WatchStream(Watches& all, std::uint64_t id, const Request& request, WatchQuery query);
  ~WatchStream();

  /// Returns false if there is nothing to do, because the client has gone already.
  bool open(Responder& responder, std::string_view warning);

  void serve() override;
  void on_writable() override;
  void on_client_gone() override;
  void on_drain() override;

 private:
  friend Watches;

  WatchUpdates& updates() const { return *static_cast<WatchUpdates*>(group_->updates.get()); }
  bool may_be_old();
  bool is_synced();
  bool is_up_to_date();
  bool lacks_nothing();
  WatchPartPtr next_part();
  bool write(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces);
  void send(const WatchPartPtr& part);
  bool advance(core::Monotonic now);
  void end();
  void destroy();

  Watches& all_;
  const std::uint64_t id_;
  const WatchPlaces::Place place_;
  StreamsByClient::iterator client_;  ///< in its group
  ResponseStream* stream_ = nullptr;
  /// What a client that continues has asked for. Null once it has got an update.
  std::unique_ptr<WatchQuery> start_;
  core::Monotonic catch_up_until_{0};
  /// What the client knew at the start, if this node lacks some of it.
  std::unique_ptr<model::VersionVector> lacking_;
  const core::Monotonic alive_;
  core::Monotonic sign_of_life_{0};  ///< when the next one is due
  core::Monotonic cursor_due_{0};    ///< until then, a sign of life needs no cursor
  WatchProgress progress_;           ///< what the client has
  bool begun_ = false;               ///< the client has got something
  bool synced_ = false;              ///< the client has got the event `synced`
  bool complete_ = false;            ///< the client has got lists of all services since then
  bool isolated_ = false;            ///< the value in the last `synced`
  bool blocked_ = false;             ///< the client has yet to read what was sent
  const Omitted omitted_;
};

/// All clients that wait for changes.
class Watches final : Follower {
 public:
  /// The references must outlive this object.
  Watches(Registry& registry, Background& background, const WatchSettings& settings,
          const model::InstanceLimits& limits);

  void open(const ExchangePtr& exchange);
  /// Ends a stream of the same identity. Unlike closing, that leaves the client its connection for the next stream.
  void end(const ExchangePtr& exchange);
  /// Lets a request for a service, or for the list of services, wait. `attempt` is called when that has changed, and
  /// after `time`.
  void wait(const ExchangePtr& exchange, core::Monotonic time, LongPoll::Attempt attempt);
  /// Tells all watchers whether this node is cut off from most others.
  void set_isolated(bool isolated);
  WatchHub& hub() { return hub_; }
  /// Remembers the client of a request for a service, which waits at most for `time`.
  void note_poll(const Exchange& exchange, core::Monotonic time) {
    hub_.note_poll(exchange.request, exchange.key.service, time);
  }
  /// Lists the streams and pollers of a service at this node.
  peer::Watchers watchers_of(std::string_view service, std::size_t limit) const;

 private:
  friend WatchStream;

  void on_changes(const std::vector<core::Change>& /*changes*/) override {}
  void on_time() override {}
  void drop_caches() override;
  std::optional<Problem> check_limits(const std::string& identity, const WatchNames& names);

  Registry& registry_;
  Background& background_;
  const WatchSettings& settings_;
  const model::InstanceLimits& limits_;
  SharedByStreams shared_;
  WatchHub hub_;
  std::unordered_map<std::uint64_t, WatchStream> streams_;  ///< by id
  std::uint64_t opened_ = 0;
  std::minstd_rand random_;
  bool isolated_ = false;
  const std::unique_ptr<Subscription> for_memory_ = registry_.subscribe(*this, nullptr);
};

}  // namespace muster::api::v1

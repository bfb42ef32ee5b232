#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/app/cluster/watchers_document.hpp"

namespace muster::app {

/// Asks all nodes who watches a service or who calls whom, and answers when they ask. Equal queries share one round of
/// questions and its result, so the load does not grow with the number of readers. Call every member on the registry
/// loop.
class WatcherCensus {
 public:
  static constexpr std::chrono::milliseconds patience{500};  ///< how long a peer may take
  static constexpr std::chrono::milliseconds reuse{1000};    ///< how long a result is used, from the start of its round
  static constexpr std::size_t rounds_max = 64;              ///< ended rounds make room for new ones

  struct Sources {
    /// The watchers at this node.
    std::function<peer::Watchers(const api::v1::WatchersQuery&)> own;
    /// All nodes, without watchers. This node is `answered`. Those with `no_answer` can be asked.
    std::function<std::vector<NodeWatchers>()> nodes;
    std::function<void(const model::Origin& to, std::string message)> send;
  };
  using Done = std::function<void(const std::string& document)>;

  WatcherCensus(boost::asio::io_context& loop, Sources sources) : loop_(loop), sources_(std::move(sources)) {}

  /// See api::v1::WatchersJson.
  bool ask(const api::v1::WatchersQuery& query, Done done);
  /// See api::v1::CollectCalls.
  bool ask_for_calls(const api::v1::WatchersQuery& query, std::function<void(api::v1::CollectedCalls)> done);
  /// Passes the number of watchers of a service, unless too many queries wait.
  void count(const std::string& service, std::function<void(std::uint64_t)> done);
  void receive(const model::Origin& from, peer::WatchersMessage message);

 private:
  using Answers = std::vector<NodeWatchers>;
  using Reader = std::function<void(const Answers& answers)>;
  struct Round {
    explicit Round(boost::asio::io_context& loop) : timer(loop) {}

    std::uint64_t id = 0;
    Answers nodes;
    std::vector<Reader> readers;
    std::shared_ptr<const Answers> result;  ///< null until the round has ended
    boost::asio::steady_timer timer;
  };
  using Rounds = std::map<api::v1::WatchersQuery, Round>;

  bool collect(const api::v1::WatchersQuery& query, Reader reader);
  void begin(Rounds::iterator place);
  Rounds::iterator find(std::uint64_t id);
  void on_deadline(std::uint64_t id);
  static void end_if_complete(Rounds::iterator place);
  static void end(Rounds::iterator place);

  boost::asio::io_context& loop_;
  Sources sources_;
  Rounds rounds_;
  std::uint64_t last_id_ = 0;
};

}  // namespace muster::app

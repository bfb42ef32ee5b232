#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/cpp/src/registry/admin/channel.hpp"
#include "client/cpp/src/registry/event_stream.hpp"

namespace muster::registry {

/// The work of Admin::Watch.
class AdminStream {
 public:
  AdminStream(const AdminChannel& origin, const std::vector<std::string>& services);
  ~AdminStream();
  AdminStream(const AdminStream&) = delete;
  AdminStream& operator=(const AdminStream&) = delete;

  Result<std::vector<Admin::Event>> next(std::chrono::milliseconds limit);

 private:
  boost::asio::awaitable<void> step();
  boost::asio::awaitable<void> connect();
  boost::asio::awaitable<void> open(std::string node);
  boost::asio::awaitable<void> read();
  boost::asio::awaitable<void> look_for_another();
  void take(const StreamEvent& event);
  void leave(const std::string& why);

  AdminChannel channel_;
  Pause pause_;
  Stop stop_;
  std::string path_;
  std::string cursor_;
  bool stepping_ = false;
  Duration connect_at_{0};

  std::set<std::string> tried_;  ///< Nodes that have failed since the last `synced` or error.
  NodeFailures failures_;        ///< Of these.

  std::string node_;
  std::shared_ptr<Stream> stream_;
  EventParser parser_;
  bool isolated_ = false;
  bool refilling_ = false;
  bool was_full_ = false;  ///< Whether the last `synced` came from a node that was not refilling.
  Duration look_at_{0};    ///< When to look for a node that is not isolated.

  std::vector<Admin::Event> events_;
  std::optional<Error> error_;
};

}  // namespace muster::registry

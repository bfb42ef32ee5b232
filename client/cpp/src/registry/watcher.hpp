#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/cpp/src/registry/engine.hpp"
#include "client/cpp/src/registry/finder.hpp"
#include "client/cpp/src/registry/watched.hpp"

namespace muster::registry {

/// Follows the stream of changes of all services, and opens another one when it ends. "Watching" in
/// docs/client-contract.md has the rules.
class Watcher final : public Task {
 public:
  using Finders = std::map<std::string, std::shared_ptr<Finder>>;

  /// `finders`: the services to watch, by name. `discover` makes node discovery ask now.
  Watcher(Engine& engine, const Finders& finders, std::function<void()> discover);

  /// Opens a stream for the services that the program uses now. It replaces the one before, at its node.
  void reopen();
  /// Moves to this node, which has responded and is not isolated, if that of the stream is isolated or comes later.
  void responded(const std::string& node);

  /// Returns whether a stream works.
  bool watching() const { return !node_.empty(); }

 protected:
  boost::asio::awaitable<std::optional<Duration>> step() override;

 private:
  std::optional<std::string> choose();
  bool has_untried() const;
  std::set<std::string> services() const;
  boost::asio::awaitable<std::string> read(std::string node, std::shared_ptr<Stream> stream, Duration end);
  Result<void> add(const std::string& node, const std::vector<StreamEvent>& events);
  Result<void> synced(const std::string& node, const StreamEvent& event);
  void follow();
  void look_for_another(const std::string& node);
  void unwatch();

  Engine& engine_;
  const Finders& finders_;
  const std::function<void()> discover_;
  const std::chrono::milliseconds alive_;
  WatchedLists lists_;
  StreamPause pause_;
  std::set<std::string> failed_;  ///< The nodes whose streams have failed since one worked.
  bool leave_ = false;            ///< Whether to open another stream instead of this one.
  std::string target_;            ///< The node for it. Empty: any.

  // About the current stream.
  std::shared_ptr<Stream> stream_;
  std::string node_;  ///< Empty until the stream works.
  Duration heard_{0};
  Duration confirmed_{0};  ///< When all lists were confirmed last.
  bool isolated_ = false;
  std::optional<std::chrono::milliseconds> retry_;  ///< How long to wait if it ends now.
  WatchedLists::Changes changes_;
};

}  // namespace muster::registry

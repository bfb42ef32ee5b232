#pragma once

#include <set>
#include <string>

#include "client/sync/kubernetes/api_server.hpp"
#include "client/sync/kubernetes/catalog.hpp"

namespace muster::sync::kubernetes {

/// What the followers of both kinds share. The observer hears of objects only while both are current.
struct Findings {
  Observer& observer;
  Catalog catalog = {};
  std::set<Kind> current = {};

  bool are_complete() const { return current.contains(Kind::slice) && current.contains(Kind::service); }
};

/// Lists and then watches the objects of one kind. Runs on the registry's loop.
///
/// Kubernetes promises no sign of life in a watch. So each is short, and its end is that sign. The next one continues
/// from the last version, also if a proxy has ended it early. After a failed request, and every few minutes, it lists
/// again: a restored server may accept a version that it has not reached yet, and then stay silent.
class Follower {
 public:
  /// The references outlive the follower.
  Follower(boost::asio::io_context& loop, const Target& target, Kind kind, Findings& findings)
      : root_(target.path), kind_(kind), findings_(findings), server_(loop, target) {}

  boost::asio::awaitable<void> run();
  void stop() { stop_(); }
  /// Ends the present watch. Its kind is not current until a list is complete.
  void list_again();

 private:
  boost::asio::awaitable<Result<void>> list();
  /// Leaves no version if the next step must be a list.
  boost::asio::awaitable<Result<void>> watch();
  /// Takes the complete lines out of the text.
  Result<void> take_lines(std::string& text);

  const std::string root_;
  const Kind kind_;
  Findings& findings_;
  ApiServer server_;
  http::Stop stop_;
  http::Stop end_watch_;  ///< requested from `list_again` until the next list is complete
  std::string version_;   ///< from which the next watch continues
};

}  // namespace muster::sync::kubernetes

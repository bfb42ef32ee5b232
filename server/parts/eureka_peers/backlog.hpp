#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>

#include "server/core/values/record.hpp"

namespace muster::parts::eureka_peers {

/// What a Java server must be told about an instance. The content is read from the registry when it is sent. So a later
/// event never overtakes an earlier one, and many events take no more room than one.
struct News {
  bool registration = false;
  bool override_ = false;
  bool heartbeat = false;
  bool end = false;
  std::int64_t dirty_min_ms = 0;  ///< the server ignores a registration with an older timestamp

  bool any() const { return registration || override_ || heartbeat || end; }
  void add(const News& more);
};

struct Waiting {
  core::Key key;
  News news;
  core::Monotonic since{0};
  unsigned rejections = 0;  ///< how often the server has refused this instance in particular
};

/// The instances that wait for one Java server, each once, the oldest first.
class Backlog {
 public:
  bool contains(const core::Key& key) const { return places_.contains(key); }
  std::size_t size() const { return order_.size(); }
  bool empty() const { return order_.empty(); }
  /// Precondition: it is not empty.
  core::Monotonic oldest() const { return order_.front().since; }

  /// An instance that waits already keeps its place.
  void add(const Waiting& waiting);
  /// Returns an instance that was taken to the front.
  void put_back(const Waiting& waiting);
  /// Precondition: it is not empty.
  Waiting take();
  void clear();

 private:
  std::list<Waiting> order_;
  std::map<core::Key, std::list<Waiting>::iterator> places_;
};

}  // namespace muster::parts::eureka_peers

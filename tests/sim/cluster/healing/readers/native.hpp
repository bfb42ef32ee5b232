#pragma once

#include "tests/sim/cluster/healing/readers/reader.hpp"
#include "tests/sim/cluster/healing/site/json.hpp"

namespace muster::sim::healing {

/// Adds an instance as the native API shows it.
void put_native(Listing& listing, const JsonValue& instance);

/// A client of `GET /v1/watch`.
///
/// * `service` replaces the instances of a service, and `change` replaces or removes one.
/// * `synced` with `complete` drops the services that the stream has not listed since the last `synced`.
/// * When the stream breaks, it opens one at the next node, with the last `id` in `Last-Event-ID`.
class WatchReader final : public Reader {
 public:
  WatchReader(Site& site, const std::string& address, const std::string& followed);

 private:
  void open();
  void receive(const Reply& part);
  void apply(const JsonValue& data);

  Listing known_;
  std::set<std::string> listed_;
  std::string unread_, event_, last_id_;
};

/// A client that polls one service with its last `ETag`, at any node. It takes 404 for an empty list.
class PollReader final : public Reader {
 public:
  PollReader(Site& site, const std::string& address, const std::string& followed, Proxy* proxy)
      : Reader(site, address, "native poll", Api::native, followed, proxy) {
    poll();
  }

 private:
  void poll();

  std::vector<std::string> tags_;
};

}  // namespace muster::sim::healing

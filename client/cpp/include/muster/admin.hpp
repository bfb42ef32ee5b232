#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/error.hpp"
#include "muster/settings.hpp"

namespace muster {

namespace registry {
class AdminChannel;
class AdminStream;
}  // namespace registry

/// Reads and operates a registry through the native API. `GET /openapi.json` describes the documents and parameters.
///
/// It uses the nodes, token, certificates and time limits of `Settings`, and their variables. Unlike `Client`, it keeps
/// no copy of anything: each result is what a node has just sent.
///
/// **Failover.** A request goes to one node after another, until one responds that is ready, knows the route, and is
/// not isolated. So a write may arrive twice. If only isolated nodes respond, the response says so. From the second
/// request on, the nodes that the cluster names are tried when the configured ones fail.
///
/// **Errors.** `refused` has the status and the problem of a node, also for 401 and 403. If all nodes that respond are
/// of a release without the route, the problem is `no-such-path`, `method-not-allowed` or `invalid-parameter`.
/// `unavailable` says what went wrong at each node; its status is 429 or 503 if one sent that. After 429, a request
/// waits a second and tries once more.
///
/// **Threads.** Each function blocks until it has its result. One thread at a time may use an object, so create one
/// for each thread. Create a new one after a fork.
class Admin {
 public:
  /// Names and values that are not percent-encoded. A name may repeat.
  using Query = std::vector<std::pair<std::string, std::string>>;

  struct Request {
    std::string method = "GET";  ///< GET, PUT, POST, PATCH or DELETE.
    std::string path = {};       ///< Percent-encoded, without a query. See `instance_path`.
    Query query = {};
    std::optional<std::string> body = {};  ///< JSON.
    std::string node = {};                 ///< The URL of the only node to ask, as in `Response::node`.
    bool binary = false;                   ///< The response is a file of at most 2 GiB, not a JSON document.
  };

  struct Response {
    std::string node = {};  ///< The URL of the node that responded.
    int status = 0;         ///< 200 to 299.
    std::string body = {};  ///< The whole JSON document, at most 64 MiB. Empty with 204.
    /// The node reaches less than half of its peers. What it says may be old, and a write has not reached the others.
    bool isolated = false;
    /// The header Muster-Acknowledged of a write: `w=2` if a second node has it, or else `w=1`, perhaps with a reason.
    std::string acknowledged = {};
    std::string warning = {};  ///< The header Muster-Warning, for example that no disk has the write.
  };

  struct Drain {
    std::string reason = {};
    std::chrono::seconds length{0};  ///< 0: until it is ended.
    std::string by = {};             ///< Shown beside the name of the token.
    std::string owner = {};          ///< The instance stays drained until each owner has ended its drain.
  };

  /// An event of `GET /v1/watch`, as docs/reference/watch.md describes it.
  struct Event {
    std::string node = {};
    std::string name = {};  ///< `service`, `change` or `synced`. Ignore others.
    std::string data = {};  ///< JSON.
    /// Of `synced`: the lists before it may lack instances that still run. The node is isolated, lacks writes that
    /// this watch has seen, or its cluster has started without data since the stream before.
    bool doubtful = false;
    bool refilling = false;  ///< The cluster has started without data a short time ago.
  };

  /// A stream of changes that resumes at another node if its node fails or is isolated. It does not need the Admin that
  /// made it, so another thread may use it.
  class Watch {
   public:
    Watch(Watch&& other) noexcept;
    Watch& operator=(Watch&& other) noexcept;
    ~Watch();

    /// Returns the next events as soon as there are any, or none after `limit`. The stream is read only during this
    /// call. An error means that no node sends a stream; further calls try again, about once a second.
    Result<std::vector<Event>> next(std::chrono::milliseconds limit);

   private:
    friend class Admin;
    explicit Watch(std::unique_ptr<registry::AdminStream> stream);
    std::unique_ptr<registry::AdminStream> stream_;
  };

  /// Sends nothing. Returns an error if a setting is wrong.
  static Result<Admin> create(Settings settings = {});

  Admin(Admin&& other) noexcept;
  Admin& operator=(Admin&& other) noexcept;
  ~Admin();

  /// Never tries the nodes that the cluster names, nor do its watches. That is for a cluster in another network, whose
  /// names may lead elsewhere here. Call it before the first request.
  void use_only_configured_nodes();

  /// Any request of the native API. The functions below call this one.
  Result<Response> request(const Request& request);
  /// Returns `/v1/services/SERVICE/instances/ID`, percent-encoded.
  static std::string instance_path(std::string_view service, std::string_view id);

  /// Follows the instances of these services, or of all if there are none. The first `next` connects.
  Watch watch(const std::vector<std::string>& services = {});

  // Each of these reads the route of its name. A list has one page: send its `next` as `after` to get the next one.
  Result<Response> summary();
  Result<Response> whoami();
  Result<Response> peers();
  Result<Response> diff();
  Result<Response> overrides();
  Result<Response> self_preservation();
  Result<Response> services(const Query& query = {});
  Result<Response> instances(const Query& query = {});
  Result<Response> instance(std::string_view service, std::string_view id);
  /// Each node numbers its own events. Use `Request::node` for further pages.
  Result<Response> events(const Query& query = {});
  Result<Response> watchers(std::string_view service);

  // These wait until a second node has the write, or until the node's time limit: see `Response::acknowledged`.
  Result<Response> drain(std::string_view service, std::string_view id, const Drain& drain);
  Result<Response> undrain(std::string_view service, std::string_view id);
  /// Ends only the drain of this owner.
  Result<Response> undrain_as(std::string_view owner, std::string_view service, std::string_view id);
  /// Overrides the metadata `weight`, which is from 0 to 10000.
  Result<Response> set_weight(std::string_view service, std::string_view id, int weight);
  /// Brings back the weight that the instance registered.
  Result<Response> reset_weight(std::string_view service, std::string_view id);
  Result<Response> cancel(std::string_view service, std::string_view id);

  /// Ends a self-preservation on all nodes. The kind `all` has no name.
  Result<Response> release(std::string_view kind, std::string_view name = {});

 private:
  explicit Admin(std::unique_ptr<registry::AdminChannel> channel);
  std::unique_ptr<registry::AdminChannel> channel_;
};

}  // namespace muster

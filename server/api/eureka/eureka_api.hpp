#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/model/limits.hpp"
#include "server/api/access/access.hpp"
#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/eureka/form.hpp"
#include "server/api/eureka/status_page.hpp"
#include "server/api/http/http.hpp"
#include "server/api/http/routes.hpp"

namespace muster::api::eureka {

struct Settings {
  model::InstanceLimits instance;
  std::size_t body_bytes_max = 1 << 20;  ///< size of a request body after decompression
  int depth_max = 32;                    ///< nesting of a JSON or XML body
  bool delta = true;                     ///< if false, apps/delta responds with 403, like Eureka with disableDelta
  std::string environment = "production";
  std::string own_id;                       ///< the id under which this server itself is registered, or empty
  std::uint32_t native_interval_s = 0;      ///< see Presentation
  bool short_deltas = true;                 ///< see DeltaCursor
  std::chrono::seconds repair_period{600};  ///< see Readers; 0 leaves only the repairs of readers in doubt
  std::size_t repair_bytes_per_second = 3'000'000;
  std::size_t large_bytes_min = 16 << 10;  ///< a smaller response needs no room in the SendBudget; tests lower it
  std::optional<std::uint64_t> seed = {};  ///< of all random numbers, for tests; it is read only at the start

  Presentation presentation() const { return {own_id, native_interval_s}; }
};

/// What Readers has done since the start.
struct ReaderCounts {
  std::uint64_t regular_repairs = 0;
  std::uint64_t repairs_in_doubt = 0;
  std::uint64_t postponed_repairs = 0;  ///< requests at which a repair was due, but had to wait
  std::uint64_t postponed_deltas = 0;
  std::chrono::seconds repair_period{0};  ///< the present one
};

/// The limit of a batch, unless that of all bodies is higher. Java sends 250 instances, whatever their size.
inline constexpr std::size_t batch_bytes_max = 16 << 20;

/// The Java servers that are peers of this node.
class JavaServers {
 public:
  /// Returns the name of the server that calls from `address` and announces another one. It is never empty.
  virtual std::string name_of(const std::string& address, std::string_view announced) = 0;
  /// Whether this instance is one of these servers. They register with each other.
  virtual bool is_server(std::string_view payload) const = 0;
  /// A server has shown another override than the one that was set or ended in this cluster.
  virtual void on_lost_override(const core::Key& key) = 0;
  virtual void on_batch(const std::string& sender, std::size_t entries, std::size_t unreadable) = 0;

 protected:
  ~JavaServers() = default;
};

/// Eureka's REST API under /eureka/ and /eureka/{any version}/. Runs on the loop of its sessions.
/// If encoding and compressing a body would block the loop for too long, `background` does it.
class EurekaApi final : public Handler {
 public:
  EurekaApi(Registry& registry, Background& background, Access& access, core::SendAway& send_away, Settings settings,
            ReplicasNow replicas);
  ~EurekaApi() override;
  void handle(const Request& request, Responder& responder) override;
  void reconfigure(Settings settings);
  const Settings& settings() const;
  /// Whether this is the head of a batch that will be accepted.
  bool is_batch(const Request& head);
  /// Call it for each response with a status from 400, whoever has made it. See python_refusals.hpp.
  static void adapt_refusal(const Request& request, Response& refusal);
  /// Batches are accepted only while this is not null.
  void set_java_servers(JavaServers* servers);
  ReaderCounts reader_counts() const;

  static std::vector<Endpoint> endpoints();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::api::eureka

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "config/part_settings.hpp"
#include "proto/model/instance.hpp"
#include "proto/model/limits.hpp"

// All settings as plain values, with their defaults. `keys.hpp` reads the defaults from here. `musterd.toml` repeats
// and explains them, and a test checks that it has the same values.
namespace muster::config {

struct Cluster {
  std::vector<std::string> peers;
  std::string peers_file;
  std::string id = "muster";
  std::string secret;
  std::string secret_file;
  std::string accepted_secret;
  std::string accepted_secret_file;
  std::vector<std::string> allow;
  std::string advertise_url;
  bool wait_for_data = true;
};

struct Tls {
  std::string certificate_file;
  std::string key_file;
  std::string client_ca_file;
  bool require_client_certificate = false;
  bool allow_plain = false;
};

struct Access {
  std::string tokens_file;
  std::vector<std::string> anonymous_roles;
  unsigned failures_per_minute = 60;
};

struct RateLimits {
  unsigned heartbeats_per_second = 0;
  unsigned writes_per_second = 5'000;
  unsigned reads_per_second = 10'000;
  unsigned full_reads_per_second = 100;
  bool without_tokens = false;
};

struct Audit {
  std::string file;
};

struct Snapshot {
  std::chrono::milliseconds period{30'000};
};

struct Log {
  std::string level = "info";
};

struct Shutdown {
  std::chrono::milliseconds drain_deadline{7'000};
};

struct Lease {
  model::LeaseTerms defaults{30, 90};
  std::uint32_t duration_max_s = 86'400;
  bool doubled_leases = false;
};

struct SelfPreservation {
  bool enabled = true;
  std::size_t instances_min = 10;
  std::size_t failing_min = 5;
  unsigned failing_percent = 15;
  unsigned floor_percent = 50;
  std::chrono::seconds preserve_max_service{120};
  std::chrono::seconds preserve_max_infrastructure{900};
};

struct CrashDetection {
  bool enabled = true;
  std::vector<std::string> allow;
  unsigned probes_per_second = 2'000;
  std::chrono::milliseconds silence{3'500};
};

struct Checks {
  std::vector<std::string> allow;
  bool hide_succeeded = true;
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
};

struct Limits {
  std::size_t instances = 1'000'000;
  std::size_t services = 100'000;
  std::size_t checked_instances = 20'000;
  std::size_t orphaned_overrides = 10'000;
  std::size_t tombstones = 200'000;
  std::size_t changes = 200'000;
  std::size_t events = 10'000;
  std::size_t event_file_bytes = 64 << 20;
  std::size_t metadata_override_entries = 64;
  std::size_t metadata_override_bytes = 16'384;
};

struct Memory {
  std::size_t limit_bytes = 0;
  unsigned registry_percent = 25;
  bool refuse_growth = true;
};

struct Retention {
  std::chrono::seconds tombstone{600};
  std::chrono::seconds change{180};
};

struct Http {
  std::size_t connections = 40'000;
  std::size_t headers = 100;
  std::size_t header_bytes = 16 * 1024;
  std::size_t body_bytes = 1 << 20;
  std::size_t inflated_body_bytes = 1 << 20;
  std::size_t request_bytes = 128 << 20;
  std::size_t unsent_bytes = 256 << 20;
  std::size_t long_responses = 256;
  int body_depth = 32;
  std::chrono::milliseconds header_timeout{10'000};
  std::chrono::milliseconds body_timeout{30'000};
  std::chrono::milliseconds idle_timeout{120'000};
  std::chrono::milliseconds write_timeout{30'000};
  std::chrono::milliseconds stream_timeout{120'000};
  std::vector<std::string> trusted_proxies;
  std::vector<std::string> public_urls;
};

struct Eureka {
  bool delta = true;
  bool short_deltas = true;
  std::chrono::seconds repair_period{600};
  std::size_t repair_bytes_per_second = 3'000'000;
  std::string environment = "production";
  std::string own_id;
};

struct Native {
  std::size_t renew_batch = 10'000;
  std::size_t reason_bytes = 1024;
  std::size_t watchers = 20'000;
  std::size_t watchers_per_identity = 15'000;
  std::size_t watched_services = 256;
  std::size_t watched_names = 100'000;
};

struct Metrics {
  std::size_t services = 500;
};

struct Settings {
  std::string listen = "127.0.0.1:8761";
  std::string data_dir;  ///< the daemon fills in its default; then it is empty only if the node stores nothing
  bool in_memory = false;
  bool insecure = false;
  Cluster cluster;
  Tls tls;
  Access access;
  RateLimits rate_limits;
  Audit audit;
  Snapshot snapshot;
  Log log;
  Shutdown shutdown;
  Lease lease;
  SelfPreservation self_preservation;
  CrashDetection crash_detection;
  Checks checks;
  Retention retention;
  Limits limits;
  Memory memory;
  model::InstanceLimits instance;
  Http http;
  Eureka eureka;
  Native v1;
  Metrics metrics;
  PartSettings parts;
};

}  // namespace muster::config

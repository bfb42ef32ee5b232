#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/api/common/api_memory.hpp"
#include "server/api/eureka/readers/delta_cursor.hpp"
#include "server/api/eureka/readers/reader_record.hpp"
#include "server/api/http/http.hpp"

namespace muster::api::eureka {

using RecordPtr = std::shared_ptr<ReaderRecord>;

/// The requests with the same address, the same client in a proxy's headers, and the same kind of client. Each of their
/// open connections points to it, so use_count() counts them.
struct ReaderSource {
  RecordPtr record;
};

/// What is kept for a connection that has read the full list or the delta.
struct ReaderConnection {
  std::shared_ptr<ReaderSource> source;
  RecordPtr record;
  bool is_of_proxy = false;
  std::uint64_t revision = 0;  ///< of the last response
  DeltaCursor cursor;
};

enum class KnownBy : std::uint8_t { cookie, connection, source, nothing };

struct FoundReader {
  KnownBy known_by = KnownBy::nothing;
  RecordPtr record;
  /// Null if the reader has sent a cookie. Otherwise `record` may be that of others, so its first cookie gets this one.
  RecordPtr new_record = {};
  bool has_neighbour = false;  ///< its connection is new, and another one from its source is open
};

/// Finds the record of a request: in its cookie, or else by its connection, or else by its source. Lives on the loop.
class ReaderTable {
 public:
  /// All further sources share one record. A memory limit may allow fewer.
  static constexpr std::size_t sources_max = 100'000;
  static constexpr std::chrono::hours idle_max{2};

  /// The shares must outlive this object.
  explicit ReaderTable(const MemoryShares& shares) : shares_(shares) {}

  /// `unknown` is the record for a reader of which nothing is known. Creates Connection::eureka_reader.
  FoundReader find(const Request& request, const ClientKind& kind, const ReaderRecord& unknown, core::Now now);
  /// The record for the requests without a cookie from this source, or null.
  ReaderRecord* find_by_source(const Request& request);

 private:
  std::uint64_t key_of(const Request& request) const;
  void forget_idle(core::Monotonic now);

  const MemoryShares& shares_;
  boost::unordered_flat_map<std::uint64_t, std::shared_ptr<ReaderSource>> sources_;
  core::Monotonic next_sweep_ = core::Monotonic::min();
};

}  // namespace muster::api::eureka

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "server/api/http/http.hpp"

namespace muster::net {

/// What a server accepts from clients, on all its ports together. The defaults are the ones in `config/musterd.toml`.
struct Limits {
  /// How many connections may be open. Beyond this, the server closes inactive ones to accept new ones: see
  /// fair_share.hpp. If all are busy, a new connection gets a 503; with TLS it is only closed. Must be below the
  /// process's limit of open files.
  std::size_t connections = 40'000;
  bool is_capped_by_open_files = false;  ///< `connections` is lower than its setting
  bool is_capped_by_memory = false;      ///< likewise
  /// How many refused connections may stay open until their clients have read the 503. Further ones are closed without
  /// a response.
  std::size_t refused_kept = 256;
  std::size_t header_bytes = 16 * 1024;  ///< size of request line and headers; larger ones get a 431
  std::size_t headers = 100;             ///< number of header lines; requests with more get a 431
  std::size_t body_bytes = 1 << 20;      ///< size as sent, before decompression; larger ones get a 413
  /// If this is greater than `body_bytes`, it is the limit for requests whose head `may_be_large` accepts.
  std::size_t large_body_bytes = 0;
  std::function<bool(const api::Request& head)> may_be_large;
  std::function<void(const core::Caller& caller)> too_large;  ///< such a request has exceeded it
  /// May change a refusal that the server has made itself. The request may lack its body.
  std::function<void(const api::Request& head, api::Response& refusal)> adapt_refusal;
  /// Memory for all requests in progress. Above it, some requests get a 503. They are chosen like the connections to
  /// close.
  std::size_t request_bytes = 128 << 20;
  /// Memory for response bodies that slow clients have yet to read. A body that several responses share counts once.
  /// Above it, the server disconnects all clients that are reading the oldest body.
  std::size_t unsent_bytes = 256 << 20;
  /// From the first byte of a request to the end of its headers. A slower client gets a 408.
  std::chrono::milliseconds header_timeout{10'000};
  /// From the end of the headers to the end of the body. A slower client gets a 408.
  std::chrono::milliseconds body_timeout{30'000};
  std::chrono::milliseconds idle_timeout{120'000};  ///< between requests
  /// How long a client may read nothing of its response. If the whole response takes longer than this, the client must
  /// read 64 KiB per second on average.
  std::chrono::milliseconds write_timeout{30'000};
  /// How long the client of a stream may acknowledge nothing of what was sent.
  std::chrono::milliseconds stream_timeout{120'000};
  bool plain_beside_tls = false;  ///< whether a server with TLS also serves plain HTTP
  /// Finds the client of a request for a link, which may have come through a proxy. May be empty.
  std::function<core::CallerPtr(const api::Request&)> client_of = {};
};

/// Counts since start, for /metrics. Read them on the loop.
struct Stats {
  std::uint64_t accepted = 0;       ///< connections served; refused ones are not counted
  std::uint64_t refused_full = 0;   ///< connections refused because all were busy, or because file descriptors ran out
  std::uint64_t replaced = 0;       ///< inactive connections closed to make room for new ones
  std::uint64_t accept_errors = 0;  ///< failures to accept, such as no free file descriptor
  std::uint64_t requests = 0;       ///< requests passed to the handler
  std::uint64_t upgraded = 0;       ///< connections that became links to other nodes
  std::uint64_t malformed = 0;      ///< invalid requests, refused before they reach an API; without time-outs
  std::uint64_t abandoned = 0;      ///< connections whose requests were dropped after a pause
  std::uint64_t header_timeouts = 0;
  std::uint64_t body_timeouts = 0;
  std::uint64_t write_timeouts = 0;
  std::uint64_t cut_for_space = 0;       ///< slow clients disconnected: see Limits::unsent_bytes
  std::uint64_t refused_for_space = 0;   ///< requests refused: see Limits::request_bytes
  std::uint64_t handler_exceptions = 0;  ///< requests that got a 500
  std::uint64_t tls_handshakes = 0;      ///< successful ones
  std::uint64_t tls_failures = 0;        ///< handshakes that either side refused
  std::uint64_t plain_requests = 0;      ///< requests without TLS to a server with TLS
  std::size_t unsent_bytes = 0;
  std::size_t request_bytes = 0;
  std::size_t open = 0;
  bool behind = false;  ///< see Server::on_behind()
};

}  // namespace muster::net

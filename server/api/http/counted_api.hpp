#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/api/http/http.hpp"

namespace muster::api {

/// Passes requests to an API, and counts its responses by status class. Can also add headers to all responses. Runs on
/// the loop of the sessions.
class CountedApi final : public Handler {
 public:
  /// Responses by the first digit of the status: [2] counts 2xx. Index 0 is unused.
  using Counts = std::array<std::uint64_t, 6>;

  explicit CountedApi(Handler& api);
  ~CountedApi() override;

  void handle(const Request& request, Responder& responder) override;

  const Counts& counts() const { return counts_; }
  /// Adds these header lines (see Response::header_lines) to every response from now on. An empty text adds none.
  void set_extra_headers(std::string header_lines) { extra_headers_ = std::move(header_lines); }
  using AdaptRefusal = std::function<void(const Request&, Response&)>;
  /// Lets `adapt` change each response with a status from 400, after it was counted. Each Request must then live until
  /// its response, as that of a session does.
  void set_refusal_adapter(AdaptRefusal adapt) { adapt_refusal_ = std::move(adapt); }

 private:
  class Counter;

  Counter* acquire();
  void release(Counter* counter);
  void count(unsigned status);

  Handler& api_;
  Counts counts_{};
  std::string extra_headers_;
  AdaptRefusal adapt_refusal_;
  /// One per request in progress. Reused, so that a request costs no allocation.
  std::vector<std::unique_ptr<Counter>> all_;
  std::vector<Counter*> free_;
};

}  // namespace muster::api

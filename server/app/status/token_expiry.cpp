#include "server/app/status/token_expiry.hpp"

#include <chrono>
#include <map>
#include <string>

#include "proto/v1/json_writer.hpp"
#include "server/app/events/notes.hpp"
#include "server/app/process/clock.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::milliseconds token_review_period{500};
constexpr std::chrono::milliseconds alarming_token_expiry = std::chrono::days(14);

}  // namespace

void TokenExpiry::review() {
  if (access_.pass_time()) expired_();
  if (!access_.has_expiring_tokens()) return;
  timer_.expires_after(token_review_period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) review();
  });
}

std::vector<parts::Metric> TokenExpiry::metrics() const {
  parts::Metric metric{"muster_token_expiry_seconds",
                       "When the first token of this identity expires that is in use, in seconds since 1970.",
                       "identity",
                       {}};
  for (const auto& [name, expires_ms] : access_.token_use().expiries())
    metric.series.emplace_back(name, static_cast<double>(expires_ms) / 1000);
  if (metric.series.empty()) return {};
  return {metric};
}

std::vector<peer::Fault> TokenExpiry::faults() const {
  const core::WallMs now_ms = Clock::wall_ms();
  std::multimap<core::WallMs, std::string> due;
  for (const auto& [name, expires_ms] : access_.token_use().expiries())
    if (expires_ms - now_ms < alarming_token_expiry.count()) due.emplace(expires_ms, name);
  if (due.empty()) return {};
  std::vector<std::string> texts;
  texts.reserve(due.size());
  for (const auto& [expires_ms, name] : due)
    texts.push_back("the token of " + name + (expires_ms <= now_ms ? " expired at " : " expires at ") +
                    v1::rfc3339(expires_ms));
  return {
      {"MusterTokenExpires",
       due.begin()->first <= now_ms ? "has clients whose token has expired" : "has clients whose token expires soon",
       some_names(texts)}};
}

}  // namespace muster::app

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proto/model/check.hpp"

// The kind of a failure is stored only in the text of Unreachable::reason, which events copy. All releases store and
// send these phrases, so they must not change. Only these functions write and read them.
namespace muster::core {

enum class FailureKind : std::uint8_t { crash, check_refused, other };

namespace failure_phrase {
inline constexpr std::string_view refuses = " refuses connections from ";
inline constexpr std::string_view vanished = " refused a connection, and then could not be reached from ";
inline constexpr std::string_view check_refused = ": connection refused";
}  // namespace failure_phrase

/// `nodes` names those that have probed the endpoint.
inline std::string reason_of_crash(std::string endpoint, bool has_vanished, std::string_view nodes) {
  return endpoint.append(has_vanished ? failure_phrase::vanished : failure_phrase::refuses).append(nodes);
}

inline std::string reason_of_failed_check(model::CheckKind kind, bool is_only_check, const std::string& nodes,
                                          const model::CheckResult& result) {
  std::string text = (is_only_check ? "its " + std::string(model::to_string(kind)) : "a") + " check failed at " + nodes;
  if (result.outcome == model::CheckOutcome::refused) return text.append(failure_phrase::check_refused);
  return text + ": " + model::describe(result);
}

inline FailureKind failure_kind(std::string_view reason) {
  const auto has = [reason](std::string_view phrase) { return reason.find(phrase) != std::string_view::npos; };
  if (has(failure_phrase::refuses) || has(failure_phrase::vanished)) return FailureKind::crash;
  return has(failure_phrase::check_refused) ? FailureKind::check_refused : FailureKind::other;
}

}  // namespace muster::core

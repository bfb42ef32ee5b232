#pragma once

#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <map>
#include <string>
#include <string_view>

// How the calls to a service are shared between its versions. See docs/reference/splits.md.
namespace muster::model {

/// In hundredths of a percent.
using Share = std::uint32_t;
inline constexpr Share whole_share = 10'000;

inline constexpr std::size_t split_versions_max = 16;
inline constexpr std::size_t split_version_bytes_max = 64;

/// The metadata that has an instance's version.
inline constexpr std::string_view version_key = "version";
/// The metadata in which the nodes tell clients the share of an instance's version. See client/CONTRACT.md.
inline constexpr std::string_view share_key = "muster-share";

/// What an operator has asked for.
struct Split {
  std::map<std::string, Share, std::less<>> shares;  ///< by version; together they are at most whole_share
  bool is_guarded = false;

  /// The share of all instances whose version is not named.
  Share share_of_others() const {
    Share rest = whole_share;
    for (const auto& [version, share] : shares) rest -= share;
    return rest;
  }
};

/// Such as "5" or "0.25".
inline std::string percent_text(Share share) {
  return std::format("{}", share / 100.0);
}

/// Calls that have ended.
struct CallCounts {
  std::uint64_t calls = 0;
  std::uint64_t failures = 0;  ///< at most `calls`

  CallCounts& operator+=(const CallCounts& more) {
    calls += more.calls;
    failures += more.failures;
    return *this;
  }
  bool operator==(const CallCounts&) const = default;
};

/// Why a version counts as failing.
struct Comparison {
  CallCounts own;
  CallCounts others;  ///< of all other versions, in the same time
  std::uint64_t callers = 0;
};

/// The versions that the guard has taken back.
using TakenBack = std::map<std::string, Comparison, std::less<>>;

}  // namespace muster::model

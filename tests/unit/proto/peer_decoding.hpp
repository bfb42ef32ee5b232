#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <catch2/catch.hpp>

#include "proto/peer/decode.hpp"

// Helpers for tests that change and decode the bytes of messages.
namespace muster::test {

/// Decodes an exact copy of the bytes on the heap, so that sanitizers detect a read beyond its end.
inline peer::Decoded decode_exactly(std::string_view bytes) {
  const std::vector<char> copy(bytes.begin(), bytes.end());
  return peer::decode({copy.data(), copy.size()});
}

inline peer::Message understood(std::string_view bytes) {
  peer::Decoded decoded = decode_exactly(bytes);
  if (const auto* refused = std::get_if<peer::Refused>(&decoded)) FAIL(refused->problem);
  REQUIRE(std::holds_alternative<peer::Message>(decoded));
  return std::get<peer::Message>(std::move(decoded));
}

/// Replaces `from`, which must occur once, by `to`.
inline std::string replaced(std::string bytes, std::string_view from, std::string_view to) {
  const std::size_t at = bytes.find(from);
  REQUIRE(at != std::string::npos);
  REQUIRE(bytes.find(from, at + 1) == std::string::npos);
  return bytes.replace(at, from.size(), to);
}

}  // namespace muster::test

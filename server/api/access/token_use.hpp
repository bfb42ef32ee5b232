#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/api/access/tokens.hpp"

namespace muster::api {

/// Knows which of the tokens that expire are in use at this node. It has at most one entry for each line of the file.
class TokenUse {
 public:
  /// A job may run only once a week.
  static constexpr std::chrono::days remembered{8};
  /// For a token that has expired, or whose identity has one that is valid for longer: its clients may have moved on.
  static constexpr std::chrono::minutes remembered_if_replaced{5};

  /// A token is in use for as long as somebody keeps this, such as a connection with a stream.
  using Hold = std::shared_ptr<const void>;

  Hold note(const Identity& identity, core::WallMs now_ms);
  /// Call it about once a second. Forgets the tokens that are no longer in use, or no longer expire.
  void review(const Tokens& tokens, core::WallMs now_ms);

  /// The earliest expiry of a token in use, by the name of the identity, as of the last review.
  const std::map<std::string, core::WallMs>& expiries() const { return expiries_; }

 private:
  struct Use {
    std::string name;
    core::WallMs last_ms = 0;
  };

  std::map<std::string, std::shared_ptr<Use>> by_proof_;
  std::map<std::string, core::WallMs> expiries_;
};

}  // namespace muster::api

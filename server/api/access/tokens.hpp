#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/api/access/pattern_index.hpp"
#include "server/api/access/token_limits.hpp"
#include "server/api/http/certificate_name.hpp"
#include "server/api/http/roles.hpp"

namespace muster::api {

/// Who a client is. Several tokens may have the same name, for example during a rotation.
struct Identity {
  std::string name;
  Roles roles;
  TokenLimits limits = {};
  std::string proof = {};  ///< the second word of its line: `sha256:HASH` or `cert:NAME`
};

/// The content of a tokens file. `#` begins a comment. Each line has one of two forms:
///
///     NAME sha256:HASH_OF_THE_TOKEN ROLE... LIMIT...
///     NAME cert:NAME_IN_A_CLIENT_CERTIFICATE ROLE... LIMIT...
///
/// See TokenLimits for the limits, which are optional. Commas may separate roles and limits. A word, or its part after
/// a colon, may be in quotes: `cert:"Shop Service"`.
class Tokens {
 public:
  /// Takes the bytes of the file. Returns the tokens, or what is wrong in which line. The message never repeats the
  /// line, since somebody may have pasted a token there.
  static std::variant<Tokens, std::string> parse(std::string_view text);

  /// These return null if there is no such line. They ignore its limits. The result is valid as long as this object.
  const Identity* find_token(std::string_view token) const;
  const Identity* find_certificate(std::span<const CertificateName> names) const;
  /// The lines that have this name.
  std::span<const Identity> named(std::string_view name) const;
  std::vector<std::string> names() const;
  /// All lines, by their second word: `sha256:HASH` or `cert:NAME`.
  std::map<std::string, Identity> by_proof() const;
  /// Whether any line has a `register` pattern other than `*` that matches this name.
  bool claim(std::string_view name) const { return claimed_.matches(name); }
  /// The first time after `now_ms` at which a line expires.
  std::optional<core::WallMs> next_expiry(core::WallMs now_ms) const;
  bool has_expiries() const { return !expiries_.empty(); }
  /// A hash of all that the file says. It does not depend on how lines are written, or on an order that has no effect.
  std::string fingerprint() const;
  std::size_t size() const { return by_hash_.size() + by_certificate_.size(); }
  /// A warning about the first role that is valid, but hardly what its author has meant. Empty if there is none.
  const std::string& doubt() const { return doubt_; }

 private:
  using Splitter = std::vector<std::string> (*)(std::string_view line);

  static std::variant<Tokens, std::string> parse_lines(const std::string& text, Splitter split);
  std::string add(const std::vector<std::string>& words, std::vector<std::string>& patterns);

  std::multimap<std::string, Identity> by_hash_;  ///< by the first digits of the hash
  std::map<std::string, Identity> by_certificate_;
  std::map<std::string, std::string> spellings_;  ///< the keys of `by_certificate_`, by their lower case
  std::map<std::string, std::vector<Identity>, std::less<>> by_name_;
  std::set<core::WallMs> expiries_;
  std::string doubt_;
  PatternIndex claimed_;
};

/// Whether the text can be the name of an identity: 1 to 64 of the characters A-Z a-z 0-9 . _ -
bool is_identity_name(std::string_view name);

/// Returns `muster_` and 256 random bits as hexadecimal digits. Throws std::runtime_error if the system has no random
/// numbers.
std::string new_token();
/// Returns `sha256:` and the hash, as the file has it.
std::string token_hash(std::string_view token);
/// Returns the token in the value of an Authorization header: that of Bearer, or the password of Basic. Empty if there
/// is none.
std::string token_in(std::string_view authorization);

/// Compares in a time that depends only on the lengths.
bool equal_secrets(std::string_view a, std::string_view b);

}  // namespace muster::api

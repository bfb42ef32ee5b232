#include "server/api/access/tokens.hpp"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <sstream>
#include <stdexcept>
#include <utility>

#include <boost/algorithm/hex.hpp>

#include "proto/model/ascii.hpp"
#include "proto/model/base64.hpp"
#include "proto/model/text_file.hpp"

namespace muster::api {
namespace {

using Bits256 = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

constexpr std::string_view token_prefix = "muster_";
constexpr std::string_view hash_prefix = "sha256:";
constexpr std::string_view certificate_prefix = "cert:";
/// The time of a search can reveal these digits of a hash. They do not help to find its token.
constexpr std::size_t indexed_bytes = hash_prefix.size() + 4;

std::string with_hex(std::string_view prefix, const Bits256& bits) {
  std::string out(prefix);
  boost::algorithm::hex_lower(bits.begin(), bits.end(), std::back_inserter(out));
  return out;
}

bool is_hash(std::string_view text) {
  return text.starts_with(hash_prefix) && text.size() == hash_prefix.size() + 2 * sizeof(Bits256) &&
         text.find_first_not_of("0123456789abcdef", hash_prefix.size()) == std::string_view::npos;
}

/// Splits a line at blanks, up to its comment. From the third word on, commas separate too.
std::vector<std::string> words_in(std::string_view line) {
  constexpr std::string_view no_break_space = "\xc2\xa0";  // in text that was copied from a web page
  std::vector<std::string> words(1);
  while (!line.empty() && line.front() != '#') {
    std::string& word = words.back();
    const char c = line.front();
    const bool may_open = (c == '"' || c == '\'') && (word.empty() || word.back() == ':');
    std::size_t used = line.starts_with(no_break_space) ? no_break_space.size() : 1;
    if (const std::size_t end = may_open ? line.find(c, 1) : std::string_view::npos; end != std::string_view::npos) {
      word += line.substr(1, end - 1);
      used = end + 1;
    } else if (used == 1 && c != ' ' && (c < '\t' || c > '\r') && (c != ',' || words.size() < 3)) {
      word += c;
    } else if (!word.empty()) {
      words.emplace_back();
    }
    line.remove_prefix(used);
  }
  if (words.back().empty()) words.pop_back();
  return words;
}

/// Splits a line at blanks only, up to its comment.
std::vector<std::string> plain_words_in(std::string_view line) {
  std::istringstream words{std::string(line.substr(0, line.find('#')))};
  return {std::istream_iterator<std::string>(words), std::istream_iterator<std::string>()};
}

/// The name of a service may have these characters, so they are no error. Returns an empty text if the role has none.
std::string doubt_about_role(const std::string& token_name, const std::string& role) {
  const auto has = [&](std::string_view text) { return role.find(text) != std::string::npos; };
  constexpr std::array curly_quotes{"\u2018", "\u2019", "\u201a", "\u201c", "\u201d", "\u201e", "\u00ab", "\u00bb"};
  const char* flaw = nullptr;
  if (std::ranges::any_of(curly_quotes, has))
    flaw = "curly quotes, which count as a part of its pattern; remove them";
  else if (has(";") || has("\uff1b"))
    flaw = "a semicolon, which counts as a part of its pattern; separate roles with spaces";
  return flaw != nullptr ? "the role " + role + " of " + token_name + " has " + flaw : "";
}

/// Reads the words of a line from the third on. Returns what is wrong, or an empty text.
std::string read_roles_and_limits(const std::vector<std::string>& words, bool is_certificate, Identity& out) {
  for (auto left = std::span(words).subspan(2); !left.empty();) {
    if (TokenLimits::is_limit(left.front())) {
      if (std::string problem = out.limits.take(left); !problem.empty()) return problem;
    } else if (out.roles.add(left.front())) {
      left = left.subspan(1);
    } else {
      return "word " + std::to_string(words.size() - left.size() + 1) + " is no role: each must be " +
             std::string(role_forms) + ", or else a limit: expires:DATE or from:NETWORK" +
             (is_certificate ? ". Put a name with blanks in quotes: cert:\"NAME\"" : "");
    }
  }
  return out.roles.texts().empty() ? "it has limits, but no role" : "";
}

/// Whether the comment of a line has a limit. `words` are those before the comment.
bool has_limit_in_comment(std::string_view line, const std::vector<std::string>& words) {
  std::size_t start = line.find('#');
  while (start != std::string_view::npos && words_in(line.substr(0, start)) != words)
    start = line.find('#', start + 1);  // that one was in quotes
  if (start == std::string_view::npos) return false;
  std::string comment(line.substr(start));
  std::ranges::replace_if(
      comment, [](char c) { return c == '#' || c == ','; }, ' ');
  return std::ranges::any_of(words_in(comment), [](const std::string& word) {
    return TokenLimits::is_limit(word) && word.find(':') + 1 < word.size();
  });
}

/// Whether a line has a word that is meant as a limit.
bool has_limits(const std::string& text) {
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);)
    if (std::ranges::any_of(words_in(line), TokenLimits::is_limit)) return true;
  return false;
}

}  // namespace

std::variant<Tokens, std::string> Tokens::parse(std::string_view text) {
  const auto lines = model::text_of_file(text);
  if (!lines) return "the file " + lines.error();
  auto parsed = parse_lines(*lines, words_in);
  if (std::holds_alternative<Tokens>(parsed) || has_limits(*lines)) return parsed;
  // Releases before 0.2.0 know no quotes, and end lines only at LF. Their files stay valid.
  if (text.starts_with(model::byte_order_mark)) text.remove_prefix(model::byte_order_mark.size());
  auto plain = parse_lines(std::string(text), plain_words_in);
  const Tokens* const tokens = std::get_if<Tokens>(&plain);
  // A wrong file with only CR as line ends must not pass as one long comment, which would revoke all tokens.
  if (tokens && (tokens->size() > 0 || text.find('\n') != std::string_view::npos)) return plain;
  return parsed;
}

std::variant<Tokens, std::string> Tokens::parse_lines(const std::string& text, Splitter split) {
  Tokens out;
  std::istringstream lines{text};
  std::vector<std::string> patterns;
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    const std::vector<std::string> words = split(line);
    const std::string problem = out.add(words, patterns);
    if (!problem.empty()) return "line " + std::to_string(number) + ": " + problem;
    if (out.doubt_.empty() && !words.empty() && has_limit_in_comment(line, words))
      out.doubt_ = "line " + std::to_string(number) + ": a limit of " + words[0] +
                   " is in the comment, where it has no effect; move it before the #";
  }
  std::erase(patterns, "*");
  out.claimed_ = PatternIndex(std::move(patterns));
  return out;
}

/// Appends the patterns of the line to `patterns`. Returns what is wrong, or an empty text.
std::string Tokens::add(const std::vector<std::string>& words, std::vector<std::string>& patterns) {
  if (words.empty()) return {};
  if (words.size() == 1 && words[0].starts_with(token_prefix))
    return "it has a token, which does not belong here. Remove it, and use `musterd token new --file`";
  if (words.size() < 3)
    return "it must have a name, a hash and roles, with blanks between them. `musterd token new` prints such a line";
  Identity identity{words[0], {}};
  const std::string& proof = words[1];
  if (!is_identity_name(identity.name)) return "the name must have 1 to 64 of the characters A-Z a-z 0-9 . _ -";
  const bool is_certificate = model::to_lower(proof).starts_with(certificate_prefix);
  if (std::string problem = read_roles_and_limits(words, is_certificate, identity); !problem.empty()) return problem;
  for (std::size_t i = 2; i < words.size() && doubt_.empty(); ++i) doubt_ = doubt_about_role(identity.name, words[i]);
  patterns.insert(patterns.end(), identity.roles.patterns().begin(), identity.roles.patterns().end());
  identity.proof = is_certificate ? std::string(certificate_prefix) + proof.substr(certificate_prefix.size())
                                  : model::to_lower(proof);
  by_name_[identity.name].push_back(identity);
  if (identity.limits.expires_ms) expiries_.insert(*identity.limits.expires_ms);

  if (is_certificate && proof.size() > certificate_prefix.size()) {
    const std::string name = proof.substr(certificate_prefix.size());
    spellings_.emplace(model::to_lower(name), name);
    const bool added = by_certificate_.emplace(name, std::move(identity)).second;
    return added ? "" : "an earlier line has the same certificate name; remove one of them";
  }
  if (!is_hash(identity.proof))
    return "the second word must be sha256: with 64 hexadecimal digits, or cert:NAME. The token itself does not belong "
           "here";
  const std::string index = identity.proof.substr(0, indexed_bytes);
  for (auto [place, end] = by_hash_.equal_range(index); place != end; ++place)
    if (place->second.proof == identity.proof) return "an earlier line has the same hash; remove one of them";
  by_hash_.emplace(index, std::move(identity));
  return {};
}

std::span<const Identity> Tokens::named(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? std::span<const Identity>() : found->second;
}

std::vector<std::string> Tokens::names() const {
  std::vector<std::string> out;
  out.reserve(by_name_.size());
  for (const auto& [name, lines] : by_name_) out.push_back(name);
  return out;
}

std::optional<core::WallMs> Tokens::next_expiry(core::WallMs now_ms) const {
  const auto next = expiries_.upper_bound(now_ms);
  return next == expiries_.end() ? std::nullopt : std::optional(*next);
}

const Identity* Tokens::find_token(std::string_view token) const {
  if (token.empty()) return nullptr;
  const std::string hash = token_hash(token);
  for (auto [place, end] = by_hash_.equal_range(hash.substr(0, indexed_bytes)); place != end; ++place)
    if (equal_secrets(place->second.proof, hash)) return &place->second;
  return nullptr;
}

const Identity* Tokens::find_certificate(std::span<const CertificateName> names) const {
  for (const CertificateName& name : names)
    if (const auto place = by_certificate_.find(name.text); place != by_certificate_.end()) return &place->second;
  for (const CertificateName& name : names)
    if (const auto place = spellings_.find(model::to_lower(name.text)); name.any_case && place != spellings_.end())
      return &by_certificate_.at(place->second);
  return nullptr;
}

std::map<std::string, Identity> Tokens::by_proof() const {
  std::map<std::string, Identity> out;
  for (const auto& [index, identity] : by_hash_) out.emplace(identity.proof, identity);
  for (const auto& [name, identity] : by_certificate_) out.emplace(identity.proof, identity);
  return out;
}

std::string Tokens::fingerprint() const {
  std::set<std::string> lines;
  const auto add_roles = [&](const std::string& proof, const Identity& identity) {
    for (const auto& words : {identity.roles.texts(), identity.limits.texts()})
      for (const std::string& word : words) lines.insert(proof + "\n" + identity.name + " " + word + "\n");
  };
  for (const auto& [index, identity] : by_hash_) add_roles(identity.proof, identity);
  for (const auto& [name, identity] : by_certificate_) {
    // Of names that differ only in letter case, the first line also gets all other spellings.
    const bool is_first = spellings_.at(model::to_lower(name)) == name;
    add_roles((is_first ? "cert:" : "later cert:") + name, identity);
  }
  std::string all;
  for (const std::string& line : lines) all += line;
  return token_hash(all);
}

bool is_identity_name(std::string_view name) {
  constexpr std::size_t bytes_max = 64;
  return !name.empty() && name.size() <= bytes_max &&
         model::to_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == std::string::npos;
}

std::string new_token() {
  Bits256 bits{};
  if (RAND_bytes(bits.data(), static_cast<int>(bits.size())) != 1)
    throw std::runtime_error("the system provides no random numbers");
  return with_hex(token_prefix, bits);
}

std::string token_hash(std::string_view token) {
  Bits256 hash{};
  if (!SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), hash.data())) throw std::bad_alloc();
  return with_hex(hash_prefix, hash);
}

std::string token_in(std::string_view authorization) {
  const std::string_view scheme = authorization.substr(0, authorization.find(' '));
  const std::size_t begin = authorization.find_first_not_of(' ', scheme.size());
  if (begin == std::string_view::npos) return {};
  if (model::equal_ignoring_case(scheme, "Bearer")) return std::string(authorization.substr(begin));
  if (!model::equal_ignoring_case(scheme, "Basic")) return {};
  const std::string pair = model::from_base64(authorization.substr(begin)).value_or("");
  const std::size_t colon = pair.find(':');
  return colon == std::string::npos ? std::string() : pair.substr(colon + 1);
}

bool equal_secrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace muster::api

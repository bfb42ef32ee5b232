#include "server/api/access/tokens.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <sstream>
#include <stdexcept>
#include <utility>

#include <boost/algorithm/hex.hpp>

#include "proto/model/ascii.hpp"

namespace muster::api {
namespace {

using Bits256 = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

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

/// Returns an empty text if it is not Base64.
std::string from_base64(std::string_view text) {
  std::string out(text.size(), '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  const int padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  out.resize(static_cast<std::size_t>(std::max(0, size - padding)));
  return out;
}

}  // namespace

std::variant<Tokens, std::string> Tokens::parse(std::string_view text) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  Tokens out;
  std::istringstream lines{std::string(text)};
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number)
    if (const std::string problem = out.add(line); !problem.empty())
      return "line " + std::to_string(number) + ": " + problem;
  return out;
}

/// Returns what is wrong, or an empty text.
std::string Tokens::add(std::string_view line) {
  std::istringstream words{std::string(line.substr(0, line.find('#')))};
  Identity identity;
  std::string proof, role;
  if (!(words >> identity.name)) return {};
  if (!(words >> proof >> role)) return "it must have a name, a hash and roles. `musterd token new` prints such a line";
  if (!is_identity_name(identity.name)) return "the name must have 1 to 64 of the characters A-Z a-z 0-9 . _ -";
  do {
    if (!identity.roles.add(role))
      return "each role must be read, operate or register:PATTERN, with blanks between them";
  } while (words >> role);

  if (proof.starts_with(certificate_prefix) && proof != certificate_prefix) {
    const bool added = by_certificate_.emplace(proof.substr(certificate_prefix.size()), std::move(identity)).second;
    return added ? "" : "an earlier line has the same certificate name; remove one of them";
  }
  proof = model::to_lower(proof);
  if (!is_hash(proof))
    return "the second word must be sha256: with 64 hexadecimal digits, or cert:NAME. The token itself does not belong "
           "here";
  const std::string index = proof.substr(0, indexed_bytes);
  for (auto [place, end] = by_hash_.equal_range(index); place != end; ++place)
    if (place->second.hash == proof) return "an earlier line has the same hash; remove one of them";
  by_hash_.emplace(index, Hashed{std::move(proof), std::move(identity)});
  return {};
}

const Identity* Tokens::find_token(std::string_view token) const {
  if (token.empty()) return nullptr;
  const std::string hash = token_hash(token);
  for (auto [place, end] = by_hash_.equal_range(hash.substr(0, indexed_bytes)); place != end; ++place)
    if (equal_secrets(place->second.hash, hash)) return &place->second.identity;
  return nullptr;
}

const Identity* Tokens::find_certificate(std::span<const std::string> names) const {
  for (const std::string& name : names)
    if (const auto place = by_certificate_.find(name); place != by_certificate_.end()) return &place->second;
  return nullptr;
}

bool Tokens::claim(std::string_view name) const {
  return std::any_of(by_hash_.begin(), by_hash_.end(),
                     [&](const auto& line) { return line.second.identity.roles.claim(name); }) ||
         std::any_of(by_certificate_.begin(), by_certificate_.end(),
                     [&](const auto& line) { return line.second.roles.claim(name); });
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
  return with_hex("muster_", bits);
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
  const std::string pair = from_base64(authorization.substr(begin));
  const std::size_t colon = pair.find(':');
  return colon == std::string::npos ? std::string() : pair.substr(colon + 1);
}

bool equal_secrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace muster::api

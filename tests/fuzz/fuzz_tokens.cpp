// Reads the input as a tokens file, as an Authorization header, and as a pattern with a name.
#include <fnmatch.h>

#include <cstdint>
#include <cstdlib>
#include <string>

#include "server/api/access/tokens.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::api;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto parsed = Tokens::parse(text);
  if (const auto* problem = std::get_if<std::string>(&parsed);
      problem && !problem->starts_with("line ") && !problem->starts_with("the file "))
    std::abort();

  static const Tokens secret = std::get<Tokens>(Tokens::parse("a " + token_hash(new_token()) + " read"));
  if (secret.find_token(token_in(text))) std::abort();

  // With so few letters, patterns often match. The C library must agree.
  std::string pattern, name;
  for (const char c : text.substr(0, 24)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 'a')
      pattern += "ab*"[byte % 3];
    else
      name += "ab"[byte % 2];
  }
  Roles roles;
  if (name.empty() || !roles.add("register:" + pattern)) return 0;
  if (roles.allow(Role::register_, name) != (::fnmatch(pattern.c_str(), name.c_str(), 0) == 0)) std::abort();
  return 0;
}

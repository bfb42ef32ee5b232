// Goal: tokens files, headers and patterns mean what their authors expect. Method: tables of cases.
#include "server/api/access/tokens.hpp"

#include <fnmatch.h>

#include <algorithm>

#include <catch2/catch.hpp>

#include "proto/model/ascii.hpp"
#include "server/api/access/token_use.hpp"

namespace muster::api {

TEST_CASE("a tokens file from any editor is read") {
  // The hash of "abc", from FIPS 180.
  const Tokens tokens = std::get<Tokens>(
      Tokens::parse("\xef\xbb\xbf# all tokens\r\n\r\n shop\t"
                    "sha256:BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD read # operate\r\n"));
  REQUIRE(tokens.find_token("abc"));
  CHECK(tokens.find_token("abc")->name == "shop");
  CHECK(tokens.find_token("abc")->roles.allow(Role::read));
  CHECK_FALSE(tokens.find_token("abc")->roles.allow(Role::operate));
  CHECK_FALSE(tokens.find_token("ab"));
}

TEST_CASE("a line of a tokens file gives what was meant") {
  const std::string start = "# a\r\xef\xbb\xbfshop\xc2\xa0" + model::to_upper(token_hash("a"));
  for (const char* roles : {" READ Register:Shop", " read, register:shop,", " 'register:shop' \"read\"\r#"}) {
    INFO(roles);
    const Tokens tokens = std::get<Tokens>(Tokens::parse(start + roles));
    REQUIRE(tokens.find_token("a"));
    CHECK(tokens.find_token("a")->roles.allow(Role::read));
    CHECK(tokens.find_token("a")->roles.patterns() == std::vector<std::string>{"shop"});
  }
}

TEST_CASE("limits count for the fingerprint, however they are written") {
  const auto fingerprint = [](const std::string& limits) {
    return std::get<Tokens>(Tokens::parse("a cert:a read " + limits)).fingerprint();
  };
  CHECK(fingerprint("") == token_hash("cert:a\na read\n"));  // nodes of other releases compare it
  CHECK(fingerprint("from:10.1.2.3/8,::1 expires:2030-01-01") ==
        fingerprint("EXPIRES:2030-01-01T01:00:00+01:00 from:::1/128 from:::ffff:10.0.0.0/104"));
  CHECK(fingerprint("register:a,expires:2030-01-01") == fingerprint("register:a expires:2030-01-01"));
  for (const char* other : {"", "from:10.0.0.0/9", "from:10.0.0.0/8 expires:2030-01-01"})
    CHECK(fingerprint("from:10.0.0.0/8") != fingerprint(other));
}

TEST_CASE("a token counts as in use for days, unless it has a successor") {
  using namespace std::chrono_literals;
  const auto at = [](std::chrono::milliseconds time) { return time.count(); };
  const std::string old_line = "a cert:old read expires:1970-02-01\n";
  const Tokens alone = std::get<Tokens>(Tokens::parse(old_line));
  const Tokens replaced = std::get<Tokens>(Tokens::parse(old_line + "a cert:new read"));
  TokenUse use;
  const auto is_in_use = [&](const Tokens& tokens, std::chrono::milliseconds now) {
    use.review(tokens, at(now));
    return use.expiries().contains("a");
  };
  CHECK_FALSE(is_in_use(alone, 0h));
  TokenUse::Hold stream = use.note(alone.named("a").front(), at(0h));
  CHECK(is_in_use(replaced, 240h));
  stream.reset();
  CHECK(is_in_use(alone, 240h + 170h));
  CHECK_FALSE(is_in_use(alone, 240h + 200h));
  use.note(alone.named("a").front(), at(500h));
  CHECK(is_in_use(replaced, 500h + 4min));
  CHECK_FALSE(is_in_use(replaced, 500h + 6min));
}

TEST_CASE("quotes and CR are plain characters in a file that is only valid so") {
  const Tokens quoted = std::get<Tokens>(Tokens::parse("a cert:'t-hoen read register:o'x\n"));
  const std::vector<CertificateName> names{{"'t-hoen", false}};
  REQUIRE(quoted.find_certificate(names));
  CHECK(quoted.find_certificate(names)->roles.allow(Role::register_, "o'x"));
  CHECK(std::get<Tokens>(Tokens::parse("a " + token_hash("a") + " read # old\rline\n")).find_token("a"));
  CHECK_THAT(std::get<std::string>(Tokens::parse("# tokens\ra cert:a raed\r")), Catch::StartsWith("line 2: "));
}

TEST_CASE("a certificate gets the line with its exact name first") {
  const Tokens tokens = std::get<Tokens>(Tokens::parse("a CERT:Web read\nb cert:web read\nc cert:O'Neil,J read\n"));
  const auto found = [&](std::vector<CertificateName> names) {
    const Identity* const identity = tokens.find_certificate(names);
    return identity ? identity->name : "";
  };
  CHECK(found({{"web", true}}) == "b");
  CHECK(found({{"WEB", true}}) == "a");
  CHECK(found({{"WEB", false}}).empty());
  CHECK(found({{"WEB", true}, {"O'Neil,J", false}}) == "c");
}

TEST_CASE("an index of patterns finds what its patterns find one by one") {
  std::vector<std::string> texts{""};  // all of up to four characters
  for (std::size_t i = 0; texts[i].size() < 4; ++i)
    for (const char c : {'a', '\xc3', '*'}) texts.push_back(texts[i] + c);
  texts.erase(texts.begin());
  const auto matches = [](const std::string& pattern, const std::string& name) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  };
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const std::vector<std::string> some{texts[i], texts[i * 7 % texts.size()], texts[(i * 31 + 50) % texts.size()]};
    const PatternIndex index(some);
    for (const std::string& name : texts) {
      CAPTURE(some, name);
      CHECK(index.matches(name) ==
            std::any_of(some.begin(), some.end(), [&](auto& one) { return matches(one, name); }));
    }
  }
  CHECK_FALSE(PatternIndex().matches("a"));
}

TEST_CASE("a wrong line of a tokens file is named") {
  const std::string first = "a " + token_hash("a") + " read\n", hash = token_hash("b");
  for (const std::string& line : {first, "b " + hash, "b/ " + hash + " read", "b " + hash + "0 read",
                                  "b " + hash + " register", "b " + hash + " register:", "b " + hash + " register:a,b"})
    CHECK_THAT(std::get<std::string>(Tokens::parse(first + line)), Catch::StartsWith("line 2: "));
}

TEST_CASE("the token is that of Bearer, or the password of Basic") {
  for (const char* header : {"Bearer abc", "bearer  abc", "Basic OmFiYw==", "BASIC dTphYmM=", "Basic dXU6YWJj"})
    CHECK(token_in(header) == "abc");
  for (const char* header : {"", "abc", "Bearer", "Digest abc", "Basic YWJj", "Basic ====", "Basic !"})
    CHECK(token_in(header).empty());
}

TEST_CASE("a pattern matches whole names") {
  const auto matches = [](const std::string& pattern, const char* service) {
    Roles roles;
    REQUIRE(roles.add("register:" + pattern));
    return roles.allow(Role::register_, service);
  };
  for (const char* pattern : {"*", "SHOP-EU", "shop-*", "*-eu", "s*p*u", "shop-eu**"})
    CHECK(matches(pattern, "shop-eu"));
  for (const char* pattern : {"shop", "hop*", "*-e", "shop-*-eu", "shop?eu", "*u*s*"})
    CHECK_FALSE(matches(pattern, "shop-eu"));
}

}  // namespace muster::api

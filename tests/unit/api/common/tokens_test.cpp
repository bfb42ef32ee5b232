// Goal: tokens files, headers and patterns mean what their authors expect. Method: tables of cases.
#include "server/api/access/tokens.hpp"

#include <catch2/catch.hpp>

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

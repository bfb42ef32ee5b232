// Goal: a file with a secret means what its writer meant. Method: a table of texts.
#include "server/app/settings/secret_file.hpp"

#include <catch2/catch.hpp>

TEST_CASE("the secret of a file is its first line that is no comment") {
  struct Case {
    std::string text, secret, warning;
  };
  const std::string mark = "\xef\xbb\xbf", good = "sixteen bytes so", comment = "# Ansible managed";
  std::string utf16 = "\xff\xfe";
  for (const char c : good + "\r\n") utf16 += {c, '\0'};
  const std::vector<Case> cases = {
      {"  " + good + " \r\nnot this", good, ""},
      {mark + good + "\r\n", good, ""},
      {comment + "\n" + good + "\n", good, ""},
      {comment + "\n" + mark + good + "\n", good, ""},
      {mark + "# a\r\n\r\n  # b\r\n" + good, good, ""},
      {"# a\r" + good + "\r", good, ""},
      {"\n" + good, good, ""},
      {good + "\xc2\xa0", good + "\xc2\xa0", ""},
      {utf16, good, ""},
      {comment + "\n\n", comment, "begins with #"},
  };
  for (const Case& one : cases) {
    CAPTURE(one.text);
    const auto read = muster::app::parse_secret_file(one.text);
    CHECK(read.problem.empty());
    CHECK(read.secret == one.secret);
    CHECK(read.warning.empty() == one.warning.empty());
    CHECK(read.warning.find(one.warning) != std::string::npos);
    CHECK(read.warning.find(one.secret) == std::string::npos);
  }
}

TEST_CASE("a file without a usable secret is refused with the reason") {
  using muster::app::parse_secret_file;
  CHECK(parse_secret_file("").problem == "it is empty");
  CHECK(parse_secret_file("\xef\xbb\xbf\r\n").problem == "it is empty");
  CHECK(parse_secret_file("\xef\xbb\xbf\r\n", /*may_be_empty=*/true).problem.empty());
  CHECK(parse_secret_file("# Ansible managed\n# more\n").problem == "it has only comments");
  CHECK(parse_secret_file(std::string("y\0z\0", 4)).problem.contains("in UTF-16 without a byte order mark"));
  CHECK(parse_secret_file("sixteen bytes so\xef\xbb\xbf\n").problem.contains("byte order mark"));
  for (const char* text : {"guessable", "# Ansible managed\nguessable", "\xef\xbb\xbfonly 13 bytes"})
    CHECK(parse_secret_file(text).problem == "its secret must have at least 16 bytes: shorter ones can be guessed");
}

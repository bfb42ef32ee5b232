// Goal: a file with a secret means what its writer meant, and one that a release started with is not refused. Method: a
// table of texts.
#include "server/app/settings/secret_file.hpp"

#include <catch2/catch.hpp>

TEST_CASE("the secret of a file is its first line that is no comment") {
  struct Case {
    std::string text, secret, warning;
  };
  const std::string mark = "\xef\xbb\xbf", good = "sixteen bytes so", comment = "# Ansible managed";
  const std::vector<Case> cases = {
      {"  " + good + " \r\nnot this", good, ""},
      {mark + good + "\r\n", good, "byte order mark"},
      {comment + "\n" + good + "\n", good, "not in the first line"},
      {mark + "# a\r\n\r\n  # b\r\n" + good, good, "not in the first line"},
      {"\n" + good, good, "not in the first line"},
      {comment + "\n\n", comment, "begins with #"},
      {comment + "\n# more\n", comment, "begins with #"},
      {comment + "\ntiny\n", "tiny", "at least 16 bytes"},
      {mark + "only 13 bytes", "only 13 bytes", "at least 16 bytes"},
  };
  for (const Case& one : cases) {
    CAPTURE(one.text);
    const auto read = muster::app::parse_secret_file(one.text);
    CHECK(read.problem.empty());
    CHECK(read.secret == one.secret);
    CHECK(read.warning.empty() == one.warning.empty());
    CHECK(read.warning.find(one.warning) != std::string::npos);
    CHECK(read.warning.find(one.secret) == std::string::npos);
    CHECK(read.with_mark == (one.text.starts_with(mark + one.secret) ? mark + one.secret : ""));
  }
}

TEST_CASE("a file without a usable secret is refused with the reason") {
  using muster::app::parse_secret_file;
  CHECK(parse_secret_file("").problem == "it is empty");
  CHECK(parse_secret_file("\xef\xbb\xbf\r\n").problem == "it is empty");
  CHECK(parse_secret_file("# a\n# b\n").problem == "it has only comments");
  CHECK(parse_secret_file(std::string("\xff\xfez\0", 4)).problem == "it is in UTF-16; save it as UTF-8");
  CHECK(parse_secret_file("# a\rsixteen bytes so\r").problem.starts_with("its lines end with CR alone"));
  for (const char* text : {"guessable", "# a\nguessable"})
    CHECK(parse_secret_file(text).problem == "its secret must have at least 16 bytes: shorter ones can be guessed");
}

// Goal: a caller's reason and name are shown as they were written, whichever release has stored them.
#include "server/core/encoding/override_texts.hpp"

#include <catch2/catch.hpp>

namespace muster::core {
namespace {

TEST_CASE("an escaped text is shown as it was written") {
  const std::string start = GENERATE(std::string(), std::string(text_escape));
  const std::string text = start + GENERATE("", "disk", "Consul maintenance: disk", "via east", "owners: a");
  CHECK(reason_as_written(escaped_reason(text)) == text);
  CHECK(reason_as_written(escaped_reason(text, /*has_owner=*/true)) == text);
  CHECK(author_as_written(escaped_author(text)) == text);
}

TEST_CASE("a text that 0.5.0 has stored with a leading word joiner keeps it") {
  const std::string joiner(text_escape);
  for (const char* rest : {"", "disk", "via east"}) CHECK(reason_as_written(joiner + rest) == joiner + rest);
  for (const char* rest : {"", "ann", "Consul maintenance: "}) CHECK(author_as_written(joiner + rest) == joiner + rest);
}

}  // namespace
}  // namespace muster::core

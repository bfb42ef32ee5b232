// Goal: a text file reads the same however it was saved, or is refused with the cause. Method: tables of bytes.
#include "proto/model/text_file.hpp"

#include <catch2/catch.hpp>

using muster::model::text_of_file;
using namespace std::string_literals;

TEST_CASE("marks, line ends and UTF-16 make no difference to a file's text") {
  const std::string mark = "\xef\xbb\xbf", clean = "é\n😀\n";
  const std::string bytes = GENERATE_COPY(
      as<std::string>{}, clean, mark + clean, mark + mark + clean, mark + "é\r\n" + mark + "😀\r\n", "é\r😀\r"s,
      "\xff\xfe\xe9\0\r\0\n\0\x3d\xd8\0\xde\n\0"s, "\xfe\xff\0\xe9\0\n\xfe\xff\xd8\x3d\xde\0\0\n"s);
  CHECK(text_of_file(bytes).value() == clean);
}

TEST_CASE("an empty file, and a comment in another encoding, stay as they are") {
  for (const char* bytes : {"", "# caf\xe9\nx"}) CHECK(text_of_file(bytes).value() == bytes);
}

TEST_CASE("a file that cannot be decoded is refused with the cause") {
  for (const std::string& bytes : {"x\0y\0"s, "\0x\0y"s, "\xff\xfe\0\0x\0\0\0"s, "\0\0\xfe\xff\0\0\0x"s})
    CHECK(text_of_file(bytes).error_or("") ==
          "is damaged, or in UTF-32, or in UTF-16 without a byte order mark; save it as UTF-8");
  CHECK(text_of_file("\xff\xfex\0y"s).error_or("") == "begins in UTF-16, but does not end so; save it as UTF-8");
}

// Goal: a large body that is read often is sent from a file, with the same bytes, and within the limit of memory.
// Method: the file is sent through a pair of sockets.
#include "server/net/http/body_files.hpp"

#include <sys/socket.h>

#include <array>
#include <string>

#include <catch2/catch.hpp>

#include "server/net/io/byte_stream.hpp"

namespace muster::net {
namespace {

constexpr std::size_t large_body_bytes = 7'000'000;

api::Response large_response_in_parts(std::size_t part_bytes) {
  const auto text = std::make_shared<std::string>();
  for (int number = 0; text->size() < large_body_bytes; ++number) *text += std::to_string(number);
  text->resize(large_body_bytes);
  api::Response response;
  for (std::size_t at = 0; at < text->size(); at += part_bytes)
    response.shared.push_back({text, std::string_view(*text).substr(at, part_bytes)});
  return response;
}

std::shared_ptr<const BodyFile> file_after_reads(BodyFiles& files, const api::Response& response, int reads) {
  constexpr std::size_t bytes_max = large_body_bytes * 3 / 2;
  while (--reads > 0) files.find(response, bytes_max);
  return files.find(response, bytes_max).lock();
}

}  // namespace

TEST_CASE("a large body is copied into its file in steps, and sent from there once it is complete") {
  const api::Response response = large_response_in_parts(GENERATE(300'001U, 5'000'000U));
  BodyFiles files;
  CHECK_FALSE(file_after_reads(files, response, 5));
  const auto file = file_after_reads(files, response, 1);
  REQUIRE(file);

  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
  TcpStream sender(ends[0]), receiver(ends[1]);
  std::string received(large_body_bytes, '\0');
  for (std::size_t sent = 0, read = 0; read < received.size();) {
    sent += file->send(sender.descriptor(), {}, sent).value_or(0);
    REQUIRE(sent > read);
    read += receiver.read(std::span(received).subspan(read)).bytes;
  }
  CHECK((received == *std::static_pointer_cast<const std::string>(response.shared.front().owner)));
}

TEST_CASE("a body gets no file beyond the limit of all files") {
  const api::Response first = large_response_in_parts(300'000), second = large_response_in_parts(300'000);
  BodyFiles files;
  CHECK(file_after_reads(files, first, 10));
  CHECK_FALSE(file_after_reads(files, second, 10));
}

}  // namespace muster::net

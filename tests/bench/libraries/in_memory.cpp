// Times our own code beside the library that it replaces, without sockets. Prints a line for each part: its name, and
// the nanoseconds of CPU time of both.
#include <algorithm>
#include <ctime>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include <boost/beast/http.hpp>
#include <boost/version.hpp>
#if BOOST_VERSION < 108200  // later versions need a compiled library
#include <boost/url/src.hpp>
#endif

#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/http/uri.hpp"
#include "server/net/http/request_reader.hpp"
#include "server/net/http/response_writer.hpp"

namespace {

using namespace muster;
namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::string_view target =
    "/eureka/apps/ORDERS/host-000001.example.net:orders:8080?status=UP&lastDirtyTimestamp=1760000000000";

/// `work` returns a number that depends on its result. Returns the least of several rounds.
template <class Work>
double nanoseconds_of(int repeats, Work work) {
  double least = 1e18;
  for (int round = 0; round < 7; ++round) {
    const std::clock_t began = std::clock();
    for (int i = 0; i < repeats; ++i)
      if (const volatile std::size_t result = work(); result == 0) throw std::runtime_error("the work has failed");
    least = std::min(least, static_cast<double>(std::clock() - began) * 1e9 / CLOCKS_PER_SEC / repeats);
  }
  return least;
}

template <class Own, class Library>
void compare(const char* name, int repeats, Own own, Library library) {
  std::cout << name << '\t' << nanoseconds_of(repeats, own) << '\t' << nanoseconds_of(repeats, library) << '\n';
}

void compare_readers() {
  const std::string bytes = "PUT " + std::string(target) +
                            " HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/json\r\nContent-Length: 0\r\n\r\n";
  const net::Limits limits;
  std::size_t buffered = 0;
  net::RequestReader reader(limits, std::make_shared<core::Caller>(), buffered);
  const auto own = [&] {
    reader.received(bytes.copy(reader.room().data(), bytes.size()));
    const bool complete = reader.advance() == net::RequestReader::Progress::complete;
    reader.next();
    return complete;
  };
  compare("read a heartbeat", 50'000, own, [&] {
    http::request_parser<http::string_body> parser;
    error_code error;
    parser.put(boost::asio::buffer(bytes), error);
    return parser.is_done();
  });
}

struct NullStream final : net::ByteStream {
  Input read(std::span<char>) override { return {}; }
  std::optional<std::size_t> write(std::span<const iovec> pieces) override {
    std::size_t size = 0;
    for (const iovec& piece : pieces) size += piece.iov_len;
    return size;
  }
  std::size_t unacknowledged() const override { return 0; }
  void shut_down() override {}
  void reset_on_close() override {}
  int descriptor() const override { return -1; }
  std::string channel_binding() const override { return {}; }
};

void compare_writers() {
  static constexpr const char* date = "Mon, 28 Dec 2026 06:00:00 GMT";
  NullStream stream;
  net::ResponseWriter writer;
  const auto own = [&] {
    writer.start({}, {}, date);
    const bool done = writer.write(stream) == net::ResponseWriter::Progress::done;
    writer.clear();
    return done;
  };
  compare("write its response", 50'000, own, [&] {
    http::response<http::empty_body> response(http::status::ok, 11);
    response.set(http::field::date, date);
    response.prepare_payload();
    http::response_serializer<http::empty_body> serializer(response);
    std::size_t size = 0;
    error_code error;
    serializer.next(error, [&](error_code&, const auto& buffers) { size = boost::asio::buffer_size(buffers); });
    return size;
  });
}

void compare_targets() {
#if BOOST_VERSION < 108200
  const auto own = [] { return api::parse_target(target).value_or(api::Target{}).query.size(); };
  compare("split its target", 50'000, own, [] {
    const boost::urls::url_view url = boost::urls::parse_origin_form({target.data(), target.size()}).value();
    std::size_t size = 0;
    for (const auto segment : url.encoded_segments()) size += segment.size();
    for (const auto& parameter : url.params()) size += parameter.value.size();
    return size;
  });
#endif
}

/// The library gets an advantage: it neither checks nor converts the values.
void compare_cbor() {
  const model::Origin origin{0x58cc906fffac3d98, 7};
  const model::Version version{std::uint64_t{1'760'000'000'000} << 16, origin};
  model::Instance instance;
  instance.home_page_url.assign(300, 'x');
  peer::Repair repair;
  for (int i = 0; i < 256; ++i) {
    model::Record record;
    record.registration = {version, 1, 1, model::pack(instance), model::Status::up, {30, 90}, 1};
    record.home = {version, origin};
    repair.records.push_back({{"orders", "host-" + std::to_string(i)}, record});
  }
  const std::string bytes = peer::encode(repair);
  const auto own = [&] { return peer::encode(std::get<peer::Message>(peer::decode(bytes))).size(); };
  compare("decode and encode 256 records", 100, own,
          [&] { return nlohmann::json::to_cbor(nlohmann::json::from_cbor(bytes)).size(); });
}

void compare_json() {
  const std::array keys{"service", "id", "address", "host_name", "zone", "status", "home_page_url", "registered_at"};
  const std::string value = "host-000001.example.net";
  const auto own = [&] {
    std::string text;
    v1::JsonWriter out(text);
    out.open_array();
    for (int i = 0; i < 256; ++i) {
      out.open_object();
      for (const char* key : keys) out.text(key, value);
      out.close_object();
    }
    out.close_array();
    return text.size();
  };
  compare("write 256 objects as JSON", 100, own, [&] {
    nlohmann::json all = nlohmann::json::array();
    for (int i = 0; i < 256; ++i) {
      nlohmann::json& object = all.emplace_back();
      for (const char* key : keys) object[key] = value;
    }
    return all.dump().size();
  });
}

}  // namespace

int main() try {
  for (const auto run : {compare_readers, compare_writers, compare_targets, compare_cbor, compare_json}) run();
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}

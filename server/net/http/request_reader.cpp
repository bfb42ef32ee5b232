#include "server/net/http/request_reader.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>

#include "proto/model/ascii.hpp"

namespace muster::net {
namespace {

namespace http = boost::beast::http;
using boost::beast::string_view;
using boost::system::error_code;

constexpr std::size_t first_capacity = 4096;      // Fits a usual heartbeat or registration.
constexpr std::size_t least_room = 1024;          // To read fewer bytes is not worth a system call.
constexpr std::size_t kept_capacity = 16 * 1024;  // A larger buffer is freed after its request.
constexpr std::size_t usual_fields = 16;          // Headers of a request.
constexpr std::size_t framing_per_byte = 8;       // Chunks of one byte need five bytes of framing each.

api::Method method_of(http::verb verb) {
  switch (verb) {
    case http::verb::get:
      return api::Method::get;
    case http::verb::head:
      return api::Method::head;
    case http::verb::post:
      return api::Method::post;
    case http::verb::put:
      return api::Method::put;
    case http::verb::delete_:
      return api::Method::delete_;
    case http::verb::patch:
      return api::Method::patch;
    case http::verb::options:
      return api::Method::options;
    default:
      return api::Method::other;  // Beast knows about thirty other methods, which no API serves.
  }
}

/// Returns where the path begins in a target. It is not at 0 if a proxy has sent a whole URL, "http://host/path". In
/// "http://host?query", the path is missing. There the result is the last byte before the query, which must become '/'.
/// Returns npos if the target is neither a path nor a URL.
std::size_t path_begin(std::string_view target) {
  if (target.starts_with('/') || target == "*") return 0;
  constexpr std::string_view mark = "://";
  const auto scheme_end = target.find(mark);
  if (scheme_end == std::string_view::npos || scheme_end > target.find_first_of("/?")) return std::string_view::npos;
  const auto host_end = std::min(target.find_first_of("/?", scheme_end + mark.size()), target.size());
  return target.substr(host_end).starts_with('/') ? host_end : host_end - 1;
}

Refusal refusal_of(const error_code& error) {
  if (error == http::error::body_limit) return {413, "the body is larger than http.body_bytes of this node"};
  if (error == http::error::header_limit) return {431, "the headers are larger than http.header_bytes of this node"};
  if (error == http::error::bad_method) return {400, "the method is not a token"};
  if (error == http::error::bad_target)
    return {400, "the request target contains a character that must be percent-encoded"};
  if (error == http::error::bad_version) return {400, "only HTTP/1.0 and HTTP/1.1 are supported"};
  if (error == http::error::bad_content_length)
    return {400, "Content-Length is not one number, or comes with Transfer-Encoding"};
  if (error == http::error::multiple_content_length) return {400, "several Content-Length values that differ"};
  if (error == http::error::bad_transfer_encoding) return {400, "Transfer-Encoding comes twice or with Content-Length"};
  if (error == http::error::bad_chunk || error == http::error::bad_chunk_extension)
    return {400, "the chunked body is malformed"};
  return {400, "the request is malformed"};
}

}  // namespace

/// Beast's parser. It stores the positions of all parts in the reader. A Beast parser can parse only one message, so
/// each request gets a new one, in the same memory.
class RequestReader::Message {
 public:
  class Parser final : public http::basic_parser<true> {
   public:
    explicit Parser(RequestReader& reader) : reader_(reader) {
      header_limit(
          std::numeric_limits<std::uint32_t>::max());  // Beast limits each piece it parses; the reader limits the sum.
    }

    bool expects_continue = false;
    bool chunked_seen = false;
    bool chunk_begun = false;      // After the first chunk, a line end precedes the next chunk line.
    bool in_trailers = false;      // Beast has consumed the line of the last chunk.
    std::uint64_t chunk_left = 0;  // Bytes of the current chunk.
    unsigned hosts = 0;

   private:
    void on_request_impl(http::verb verb, string_view method, string_view target, int version,
                         error_code& error) override {
      const std::size_t path = path_begin(target);
      if (path == std::string_view::npos) return refuse(400, "the request target is neither a path nor a URL", error);
      reader_.request_.method = method_of(verb);
      reader_.method_ = reader_.span_of(method);
      reader_.target_ = reader_.span_of(target.substr(path));
      if (path > 0) reader_.buffer_[reader_.begin_ + reader_.target_.offset] = '/';
      reader_.http_1_0_ = version == 10;
    }

    void on_field_impl(http::field field, string_view name, string_view value, error_code& error) override {
      if (is_header_done()) return;  // Trailers are ignored.
      if (reader_.fields_.size() >= reader_.limits_.headers)
        return refuse(431, "there are more header lines than http.headers of this node", error);
      if (is_folded(name, value)) return refuse(400, "a header value continues on the next line", error);
      reader_.fields_.push_back({reader_.span_of(name), reader_.span_of(value)});
      // Beast ignores codings other than chunked, and would then parse the body as the next request.
      if (field == http::field::transfer_encoding) {
        if (!model::equal_ignoring_case(value, "chunked"))
          return refuse(400, "the only Transfer-Encoding understood is chunked", error);
        chunked_seen = true;
      } else if (field == http::field::host) {
        ++hosts;
      } else if (field == http::field::expect) {
        if (!model::equal_ignoring_case(value, "100-continue"))
          return refuse(417, "the only expectation understood is 100-continue", error);
        expects_continue = true;
      }
    }

    void append(string_view piece) {
      char* const place = reader_.buffer_.get() + reader_.begin_ + reader_.body_begin_ + reader_.body_size_;
      if (place != piece.data()) std::memmove(place, piece.data(), piece.size());
      reader_.body_size_ += piece.size();
    }
    std::size_t on_body_impl(string_view piece, error_code&) override {
      append(piece);
      return piece.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t, string_view piece, error_code&) override {
      append(piece);
      chunk_left -= piece.size();
      return piece.size();
    }

    // Newer versions of Beast pass trailers to this function, older ones to on_field_impl(). So it has no `override`.
    void on_trailer_field_impl(http::field, string_view, string_view, error_code&) {}
    void on_response_impl(int, string_view, int, error_code&) override {}
    void on_header_impl(error_code&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
    void on_chunk_header_impl(std::uint64_t size, string_view, error_code&) override {
      chunk_begun = true;
      chunk_left = size;
      in_trailers = size == 0;
    }
    void on_finish_impl(error_code&) override {}

    /// Recognises a folded header by how Beast returns it: joined in a buffer of Beast, or with a line end before the
    /// value.
    bool is_folded(string_view name, string_view value) const {
      const char* const first = reader_.buffer_.get() + reader_.begin_;
      const char* const last = reader_.buffer_.get() + reader_.end_;
      if (std::less<>{}(value.data(), first) || !std::less<>{}(value.data(), last)) return true;
      const char* const colon = name.data() + name.size();
      return std::memchr(colon, '\n', static_cast<std::size_t>(value.data() - colon)) != nullptr;
    }

    void refuse(unsigned status, std::string_view detail, error_code& error) {
      reader_.refusal_ = {status, detail};
      error = http::error::bad_field;
    }

    RequestReader& reader_;
  };

  explicit Message(RequestReader& reader) { parser.emplace(reader); }

  std::optional<Parser> parser;
};

RequestReader::RequestReader(const Limits& limits, core::CallerPtr caller, std::size_t& buffered)
    : limits_(limits), buffered_(&buffered), message_(std::make_unique<Message>(*this)) {
  request_.caller = std::move(caller);
  request_.connection = &connection_;
}

RequestReader::~RequestReader() {
  set_capacity(0);
}

RequestReader::Span RequestReader::span_of(std::string_view bytes) const {
  return {static_cast<std::uint32_t>(bytes.data() - (buffer_.get() + begin_)),
          static_cast<std::uint32_t>(bytes.size())};
}

bool RequestReader::in_body() const {
  return !complete_ && message_->parser->is_header_done();
}

bool RequestReader::take_continue_wanted() {
  return std::exchange(continue_wanted_, false);
}

std::span<char> RequestReader::room() {
  if (capacity_ - end_ < least_room) make_space();
  return {buffer_.get() + end_, capacity_ - end_};
}

void RequestReader::received(std::size_t bytes) {
  end_ += bytes;
}

void RequestReader::make_space() {
  // Chunk framing between the body and the unparsed bytes is no longer needed.
  if (in_body() && message_->parser->chunked_seen) {
    const std::size_t body_end = begin_ + body_begin_ + body_size_;
    std::memmove(buffer_.get() + body_end, buffer_.get() + parsed_, end_ - parsed_);
    end_ -= parsed_ - body_end;
    parsed_ = body_end;
  }
  if (begin_ > 0) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, end_ - begin_);
    parsed_ -= begin_;
    end_ -= begin_;
    begin_ = 0;
  }
  if (capacity_ - end_ >= least_room) return;
  // Doubling alone could allocate twice the memory that the largest allowed body needs.
  const std::size_t largest =
      std::max(limits_.body_bytes, limits_.large_body_bytes) + 2 * limits_.header_bytes + least_room;
  const std::size_t twice = std::max(first_capacity, capacity_ * 2);
  const std::size_t larger = capacity_ < largest ? std::min(twice, largest) : twice;
  auto moved = std::make_unique_for_overwrite<char[]>(larger);
  if (end_ > 0) std::memcpy(moved.get(), buffer_.get(), end_);
  buffer_ = std::move(moved);
  set_capacity(larger);
  fields_.reserve(usual_fields);
}

void RequestReader::set_capacity(std::size_t capacity) {
  if (buffered_) *buffered_ += capacity - capacity_;
  capacity_ = capacity;
}

void RequestReader::stop_counting() {
  if (buffered_) *buffered_ -= capacity_;
  buffered_ = nullptr;
}

void RequestReader::skip_empty_lines() {
  // Old clients send a line end after the body, and do not count it in Content-Length.
  while (end_ - begin_ >= 2 && buffer_[begin_] == '\r' && buffer_[begin_ + 1] == '\n') begin_ += 2;
  if (begin_ == end_) begin_ = end_ = 0;
  parsed_ = begin_;
}

RequestReader::Progress RequestReader::refuse(unsigned status, std::string_view detail) {
  refusal_ = {status, detail};
  failed_ = true;
  return Progress::failed;
}

RequestReader::Progress RequestReader::advance() {
  if (complete_) return Progress::complete;
  if (failed_) return Progress::failed;
  auto& parser = *message_->parser;
  if (!parser.got_some()) {
    skip_empty_lines();
    if (end_ - begin_ == 1 && buffer_[begin_] == '\r') return Progress::need_more;  // Its '\n' may follow.
    parser.body_limit(std::max(limits_.body_bytes, limits_.large_body_bytes));
  }

  const bool had_headers = parser.is_header_done();
  if (!had_headers && end_ > parsed_ && !parse_some()) return Progress::failed;
  if (!parser.is_header_done()) {
    if (end_ - begin_ < limits_.header_bytes) return Progress::need_more;
    return refuse(431, "the headers are larger than http.header_bytes of this node");
  }
  if (!had_headers && !accept_headers()) return Progress::failed;

  if (!parser.is_done() && end_ - parsed_ >= least_body_piece() && !parse_some()) return Progress::failed;
  if (parser.is_done()) return finish();
  continue_wanted_ = continue_wanted_ && body_received_ == 0;
  if (!chunk_line_is_possible()) return refuse(400, "the chunked body is malformed");
  if (!framing_is_bounded()) return refuse(400, "the chunked body is mostly framing");
  return Progress::need_more;
}

/// Returns how many bytes of a body must have arrived before Beast gets them. A chunked body ends with at least five
/// bytes. If Beast 1.81 gets fewer, it fails an assertion, although the input is valid. Newer versions consume the line
/// of the last chunk and each trailer at once, so that fewer bytes remain.
std::size_t RequestReader::least_body_piece() const {
  constexpr std::string_view shortest_end = "0\r\n\r\n";
  const auto& parser = *message_->parser;
  return parser.chunked_seen && !parser.in_trailers ? shortest_end.size() : 1;
}

/// With all of Beast's parser inlined, its position stays in a register. Parsing is much of a heartbeat's work.
[[gnu::flatten]] bool RequestReader::parse_some() {
  auto& parser = *message_->parser;
  const bool body = parser.is_header_done();
  parser.eager(body);  // If not eager, it stops after the headers, for accept_headers().
  error_code error;
  const std::size_t taken = parser.put(boost::asio::buffer(buffer_.get() + parsed_, end_ - parsed_), error);
  parsed_ += taken;
  if (body) body_received_ += taken;
  if (!error || error == http::error::need_more) return true;
  if (large_ && error == http::error::body_limit && limits_.too_large) limits_.too_large(*request_.caller);
  if (refusal_.detail.empty()) refusal_ = refusal_of(error);
  failed_ = true;
  return false;
}

bool RequestReader::accept_headers() {
  auto& parser = *message_->parser;
  body_begin_ = parsed_ - begin_;
  const auto evaluate = [&]() -> Refusal {
    if (body_begin_ > limits_.header_bytes) return {431, "the headers are larger than http.header_bytes of this node"};
    if (parser.hosts > 1) return {400, "more than one Host header"};
    if (parser.hosts == 0 && !http_1_0_) return {400, "HTTP/1.1 needs a Host header"};
    // An HTTP/1.0 proxy forwards this header without understanding it, so the end of the body would be ambiguous.
    if (http_1_0_ && parser.chunked_seen) return {400, "Transfer-Encoding does not exist in HTTP/1.0"};
    return {0, {}};
  };
  if (const Refusal refusal = evaluate(); refusal.status != 0) {
    refuse(refusal.status, refusal.detail);
    return false;
  }
  keep_alive_ = parser.keep_alive();
  continue_wanted_ = parser.expects_continue && !http_1_0_ && !parser.is_done();
  return limits_.large_body_bytes == 0 || limit_body();
}

/// The parser has begun with the larger limit, since it checks a length before the headers are known here.
bool RequestReader::limit_body() {
  auto& parser = *message_->parser;
  const bool announces_more = parser.content_length().value_or(0) > limits_.body_bytes;
  if (!announces_more && !parser.chunked_seen) return true;
  show_head();
  large_ = limits_.may_be_large(request_);
  if (large_) return true;
  parser.body_limit(limits_.body_bytes);
  if (announces_more) refuse(413, refusal_of(http::error::body_limit).detail);
  return !announces_more;
}

bool RequestReader::framing_is_bounded() const {
  // Bytes that the parser has not consumed are at most one chunk line or the trailers.
  const std::size_t waiting = end_ - parsed_;
  const std::size_t framing = body_received_ - body_size_ + waiting;
  return waiting <= limits_.header_bytes && framing <= limits_.header_bytes + framing_per_byte * body_size_;
}

/// Returns false if an incomplete chunk line is malformed already. Beast checks a line only when it is complete, which
/// a malformed one may never be. The unparsed bytes are the rest of the current chunk, then this line.
bool RequestReader::chunk_line_is_possible() const {
  const auto& parser = *message_->parser;
  const std::size_t waiting = end_ - parsed_;
  if (!parser.chunked_seen || parser.in_trailers || waiting <= parser.chunk_left) return true;
  std::string_view line{buffer_.get() + parsed_ + parser.chunk_left, waiting - parser.chunk_left};
  if (parser.chunk_begun) {
    constexpr std::string_view line_end = "\r\n";
    const std::string_view begin = line.substr(0, line_end.size());
    if (!line_end.starts_with(begin)) return false;
    line.remove_prefix(begin.size());
  }
  if (line.empty()) return true;
  const auto digits = line.find_first_not_of("0123456789abcdefABCDEF");
  if (digits == std::string_view::npos) return true;
  if (digits == 0 || std::string_view{"\r; \t"}.find(line[digits]) == std::string_view::npos) return false;
  const auto end = line.find_first_of("\r\n", digits);
  if (end == std::string_view::npos) return true;
  return line[end] == '\r' && (end + 1 == line.size() || line[end + 1] == '\n');
}

inline void RequestReader::show_head() {
  headers_.clear();
  headers_.reserve(fields_.size());
  for (const Field& field : fields_) headers_.push_back({view(field.name), view(field.value)});
  request_.method_name = view(method_);
  request_.target = view(target_);
  request_.headers = headers_;
}

RequestReader::Progress RequestReader::finish() {
  show_head();
  request_.body = {buffer_.get() + begin_ + body_begin_, body_size_};
  continue_wanted_ = false;
  complete_ = true;
  return Progress::complete;
}

const api::Request* RequestReader::request_so_far() {
  if (!buffer_ || !started() || fields_.empty()) return nullptr;
  if (complete_) return &request_;
  show_head();
  request_.body = {};
  return &request_;
}

std::string_view RequestReader::target_so_far() const {
  if (target_.size > 0) return view(target_);
  const std::string_view bytes{buffer_.get() + begin_, end_ - begin_};
  const auto space = bytes.find(' ');
  if (space == std::string_view::npos) return {};
  const std::string_view target = bytes.substr(space + 1, bytes.find_first_of(" \r\n", space + 1) - space - 1);
  const std::size_t path = path_begin(target);
  return path == std::string_view::npos ? target : target.substr(path);
}

void RequestReader::release_request() {
  request_.method_name = request_.target = request_.body = {};
  request_.headers = {};
  target_ = {};
  fields_.clear();
  if (!has_leftover()) drop();
}

void RequestReader::next() {
  begin_ = parsed_;
  if (begin_ == end_) {
    begin_ = parsed_ = end_ = 0;
    if (capacity_ > kept_capacity) release_buffer();
  }
  fields_.clear();
  target_ = method_ = {};
  body_begin_ = body_size_ = body_received_ = 0;
  complete_ = http_1_0_ = keep_alive_ = false;
  request_.method = api::Method::get;
  message_->parser.emplace(*this);
}

void RequestReader::release_buffer() {
  if (!started()) drop();
}

void RequestReader::drop() {
  buffer_.reset();
  set_capacity(0);
  begin_ = parsed_ = end_ = 0;
  request_.headers = {};
  fields_ = std::vector<Field>();  // `= {}` would keep the capacity
  headers_ = std::vector<api::Header>();
}

}  // namespace muster::net

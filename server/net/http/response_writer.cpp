#include "server/net/http/response_writer.hpp"

#include <array>
#include <charconv>
#include <climits>
#include <string>

namespace muster::net {
namespace {

using namespace std::string_view_literals;

// Texts up to this size are copied behind the headers. This is cheaper than writing them from two places.
constexpr std::size_t short_text = 2048;
// The length of a chunk, and the ends of its lines.
constexpr std::size_t chunk_framing = 20;
// Longer headers are freed after the response.
constexpr std::size_t kept_head = 8192;

constexpr unsigned first_status = 200;
constexpr unsigned last_status = 599;

std::array<std::string, last_status - first_status + 1> make_lines() {
  std::array<std::string, last_status - first_status + 1> lines;
  for (unsigned status = first_status; status <= last_status; ++status)
    lines[status - first_status] =
        "HTTP/1.1 " + std::to_string(status) + " " + std::string(api::reason_phrase(status)) + "\r\nDate: ";
  return lines;
}

/// Returns a line such as `HTTP/1.1 200 OK`, and the name of the header that always follows it. An unknown status has
/// no reason phrase. A status outside of 200-599 becomes 500, so that a handler's mistake cannot break the framing of
/// the connection.
std::string_view status_line(unsigned status) {
  static const auto lines = make_lines();
  if (status < first_status || status > last_status) status = 500;
  return lines[status - first_status];
}

void append_number(std::string& out, std::size_t number, int base = 10) {
  char digits[24];
  const auto [end, error] = std::to_chars(digits, digits + sizeof digits, number, base);
  out.append(digits, static_cast<std::size_t>(end - digits));
}

}  // namespace

void ResponseWriter::start(api::Response&& response, Form form, std::string_view date) {
  part_ = offset_ = written_ = 0;
  streamed_ = form.streamed;
  chunked_ = form.streamed && !form.http_1_0 && !form.without_body;
  compose_head(response, form, date);
  if (!with_body_) return;
  text_ = std::move(response.text);
  shared_ = std::move(response.shared);
}

void ResponseWriter::start_part(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces) {
  clear();
  std::size_t size = 0;
  for (const std::string_view piece : pieces) size += piece.size();
  with_body_ = size > short_text;
  head_.reserve(chunk_framing + (with_body_ ? 0 : size));
  if (chunked_) append_number(head_, size, 16);
  if (chunked_) head_.append("\r\n");
  if (!with_body_) {
    for (const std::string_view piece : pieces) head_.append(piece);
    if (chunked_) head_.append("\r\n");
    return;
  }
  shared_.reserve(pieces.size() + 1);
  for (const std::string_view piece : pieces) shared_.push_back({nullptr, piece});
  if (chunked_) shared_.push_back({nullptr, "\r\n"});
  shared_.front().owner = std::move(owner);
}

void ResponseWriter::end_stream() {
  written_ = 0;
  with_body_ = true;
  if (!chunked_) return;
  shared_.push_back({nullptr, "0\r\n\r\n"});
}

void ResponseWriter::compose_head(const api::Response& response, Form form, std::string_view date) {
  const bool bodiless = response.status == 204 || response.status == 304;
  const std::size_t body = response.body_size();
  head_.clear();
  head_.append(status_line(response.status)).append(date).append("\r\n"sv);
  if (!response.content_type.empty()) head_.append("Content-Type: "sv).append(response.content_type).append("\r\n"sv);
  if (!response.header_lines.empty()) head_.append(response.header_lines);
  if (form.streamed) {
    if (!form.http_1_0) head_.append("Transfer-Encoding: chunked\r\n");
  } else if (!bodiless && body == 0) {
    head_.append("Content-Length: 0\r\n"sv);
  } else if (!bodiless) {
    head_.append("Content-Length: "sv);
    append_number(head_, body);
    head_.append("\r\n"sv);
  }
  if (!form.keep_alive) {
    head_.append("Connection: close\r\n");
  } else if (form.http_1_0) {
    head_.append("Connection: keep-alive\r\n");
  }
  head_.append("\r\n"sv);
  with_body_ = !bodiless && !form.without_body && body > 0;
  if (with_body_ && response.shared.empty() && response.text.size() <= short_text) {
    head_.append(response.text);
    with_body_ = false;
  }
}

std::string_view ResponseWriter::part(std::size_t index) const {
  if (index == 0) return head_;
  if (index == 1) return text_;
  return shared_[index - 2].bytes;
}

ResponseWriter::Progress ResponseWriter::write(ByteStream& stream) {
  if (const auto file = with_body_ ? file_.lock() : nullptr) {
    const std::optional<std::size_t> sent = file->send(stream.descriptor(), head_, written_);
    return !sent ? Progress::broken : consume(*sent) ? Progress::done : Progress::blocked;
  }
  for (;;) {
    std::array<iovec, IOV_MAX> pieces;  // Only the first `count` are used.
    std::size_t count = 0;
    std::size_t offered = 0;
    for (std::size_t index = part_; index < parts() && count < pieces.size(); ++index) {
      const std::string_view bytes = part(index).substr(index == part_ ? offset_ : 0);
      if (bytes.empty()) continue;
      pieces[count++] = {const_cast<char*>(bytes.data()), bytes.size()};  // The kernel only reads them.
      offered += bytes.size();
    }
    if (count == 0) return Progress::done;
    const std::optional<std::size_t> sent = stream.write({pieces.data(), count});
    if (!sent) return Progress::broken;
    if (consume(*sent)) return Progress::done;
    if (*sent < offered) return Progress::blocked;
  }
}

/// Advances by the written bytes. Returns true at the end of the response.
bool ResponseWriter::consume(std::size_t bytes) {
  written_ += bytes;
  while (part_ < parts()) {
    const std::size_t left = part(part_).size() - offset_;
    if (bytes < left) {
      offset_ += bytes;
      return false;
    }
    bytes -= left;
    offset_ = 0;
    ++part_;
  }
  return true;
}

const void* ResponseWriter::body() const {
  if (!with_body_) return nullptr;
  return shared_.empty() ? text_.data() : shared_.front().owner.get();
}

std::size_t ResponseWriter::body_bytes() const {
  std::size_t size = text_.size();
  for (const api::SharedBytes& piece : shared_) size += piece.bytes.size();
  return size;
}

void ResponseWriter::clear() {
  if (!text_.empty()) std::string().swap(text_);
  if (!shared_.empty()) std::vector<api::SharedBytes>().swap(shared_);
  file_.reset();
  part_ = offset_ = 0;
  head_.clear();
  if (streamed_ || head_.capacity() > kept_head) std::string().swap(head_);
}

}  // namespace muster::net

#include "server/net/http/body_files.hpp"

#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "server/net/io/descriptors.hpp"

namespace muster::net {
namespace {

/// A smaller body gains nothing.
constexpr std::size_t filed_bytes_min = std::size_t{64} << 10;
constexpr std::size_t fill_step_bytes = std::size_t{2} << 20;
constexpr std::size_t filed_bodies_max = 4;
/// Making a file copies the body, so a body that is read only once or twice gets none.
constexpr std::size_t reads_for_a_file = 3;

}  // namespace

std::shared_ptr<BodyFile> BodyFile::create(std::size_t size) {
  const int descriptor = ::memfd_create("body", MFD_CLOEXEC);
  if (descriptor < 0) return nullptr;
  auto file = std::make_shared<BodyFile>(descriptor, size);
  return is_among_last_descriptors(descriptor) ? nullptr : file;
}

bool BodyFile::fill(std::span<const api::SharedBytes> body) {
  const std::size_t step_end = std::min(filled_ + fill_step_bytes, size_);
  std::size_t part_begin = 0;
  for (const api::SharedBytes& part : body) {
    if (filled_ == step_end) break;
    if (filled_ < part_begin + part.bytes.size()) {
      const std::string_view bytes = part.bytes.substr(filled_ - part_begin, step_end - filled_);
      if (::write(descriptor_, bytes.data(), bytes.size()) != std::ssize(bytes)) return false;
      filled_ += bytes.size();
    }
    part_begin += part.bytes.size();
  }
  return true;
}

BodyFile::~BodyFile() {
  ::close(descriptor_);
}

std::optional<std::size_t> BodyFile::send(int socket, std::string_view head, std::size_t written) const {
  const auto after_failure = [](std::size_t sent) { return errno == EAGAIN ? std::optional(sent) : std::nullopt; };
  std::size_t sent = 0;
  if (written < head.size()) {
    const ssize_t count = ::send(socket, head.data() + written, head.size() - written, MSG_NOSIGNAL | MSG_MORE);
    if (count < 0) return after_failure(0);
    sent = static_cast<std::size_t>(count);
    if (written + sent < head.size()) return sent;
  }
  // Go on until EAGAIN: the poller reports the socket again only after it has been full.
  for (auto offset = static_cast<off_t>(written + sent - head.size()); std::cmp_less(offset, size_);) {
    const ssize_t count = ::sendfile(socket, descriptor_, &offset, size_ - static_cast<std::size_t>(offset));
    if (count <= 0) return count < 0 ? after_failure(sent) : std::nullopt;
    sent += static_cast<std::size_t>(count);
  }
  return sent;
}

std::weak_ptr<const BodyFile> BodyFiles::find(const api::Response& response, std::size_t bytes_max) {
  const std::size_t size = response.body_size();
  if (size < filed_bytes_min || size > bytes_max || !response.text.empty()) return {};
  const api::SharedBytes& first = response.shared.front();
  std::erase_if(recent_, [](const Body& body) { return body.owner.expired(); });
  auto found = std::ranges::find_if(recent_, [&](const Body& body) {
    return body.begin == first.bytes.data() && body.size == size && body.owner.lock() == first.owner;
  });
  if (found == recent_.end()) {
    if (recent_.size() == filed_bodies_max) recent_.pop_back();
    found = recent_.insert(recent_.end(), Body{first.owner, first.bytes.data(), size});
  }
  std::rotate(recent_.begin(), found, found + 1);
  Body& body = recent_.front();
  body.was_read = true;
  if (++body.reads == reads_for_a_file && filed_bytes() + size <= bytes_max) body.file = BodyFile::create(size);
  if (body.file && !body.file->fill(response.shared)) body.file.reset();
  return body.file && body.file->is_complete() ? body.file : nullptr;
}

std::size_t BodyFiles::filed_bytes() const {
  std::size_t bytes = 0;
  for (const Body& body : recent_) bytes += body.file ? body.size : 0;
  return bytes;
}

void BodyFiles::drop_unread() {
  std::erase_if(recent_, [](const Body& body) { return !body.was_read; });
  for (Body& body : recent_) body.was_read = false;
}

}  // namespace muster::net

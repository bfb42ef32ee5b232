#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/api/http/http.hpp"

namespace muster::net {

/// A copy of a body in a file in memory. The kernel sends its pages without copying them for each reader.
class BodyFile {
 public:
  /// Returns an empty file for a body of this size, or null if the system refuses.
  static std::shared_ptr<BodyFile> create(std::size_t size);
  BodyFile(int descriptor, std::size_t size) : descriptor_(descriptor), size_(size) {}
  ~BodyFile();
  BodyFile(const BodyFile&) = delete;
  BodyFile& operator=(const BodyFile&) = delete;

  /// Copies the next two megabytes of the body, since more would block the loop. Returns false if the system refuses.
  bool fill(std::span<const api::SharedBytes> body);
  bool is_complete() const { return filled_ == size_; }

  /// Sends `head` and the body, without the first `written` bytes. The result is that of ByteStream::write().
  std::optional<std::size_t> send(int socket, std::string_view head, std::size_t written) const;

 private:
  const int descriptor_;
  const std::size_t size_;
  std::size_t filled_ = 0;
};

/// Keeps files of the few large bodies that are being read again and again.
class BodyFiles {
 public:
  /// Counts a read of the body. The result is empty or expired unless the body has a complete file. All files together
  /// take at most `bytes_max`.
  std::weak_ptr<const BodyFile> find(const api::Response& response, std::size_t bytes_max);
  /// Forgets the bodies that were not read since the last call.
  void drop_unread();

 private:
  struct Body {
    std::weak_ptr<const void> owner;
    const char* begin = nullptr;
    std::size_t size = 0;
    std::size_t reads = 0;
    bool was_read = true;
    std::shared_ptr<BodyFile> file = {};
  };

  std::size_t filed_bytes() const;

  std::vector<Body> recent_;  ///< the latest first
};

}  // namespace muster::net

#include "server/store/snapshot_bytes.hpp"

#include <utility>

namespace muster::store {

bool SnapshotBytes::add(std::string_view chunk) {
  failed_ = failed_ || chunk.size() > chunk_bytes_max;
  if (!failed_) bytes_.append(encode_frame(chunk, count_++)).append(chunk);
  return !failed_;
}

std::optional<std::string> SnapshotBytes::finish() && {
  if (failed_) return std::nullopt;
  bytes_ += encode_trailer(count_);
  bytes_ += encode_number(checksum(bytes_));
  return std::move(bytes_);
}

}  // namespace muster::store

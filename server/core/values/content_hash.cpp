#include "server/core/values/content_hash.hpp"

#include <xxhash.h>

#include <cassert>
#include <cstring>

#include "server/core/values/record.hpp"

namespace muster::core {
namespace {

/// The bytes to hash. Each text follows its length, so that different entries never give the same bytes.
class Input {
 public:
  void number(std::uint64_t value) { std::memcpy(extend(sizeof value), &value, sizeof value); }
  void text(std::string_view text) {
    number(text.size());
    text.copy(extend(text.size()), text.size());
  }
  void clear() { size_ = 0; }
  std::string_view bytes() const { return {buffer_.data(), size_}; }

 private:
  /// Returns the place for `count` more bytes.
  char* extend(std::size_t count) {
    size_ += count;
    if (size_ > buffer_.size()) buffer_.resize(size_);
    return buffer_.data() + (size_ - count);
  }

  std::string buffer_;
  std::size_t size_ = 0;
};

void put_metadata_overrides(Input& input, const MetadataOverrides* metadata_overrides) {
  input.number(metadata_overrides ? metadata_overrides->size() : 0);
  if (!metadata_overrides) return;
  for (const auto& [key, entry] : *metadata_overrides) {
    input.text(key);
    input.number(entry.value ? 1 : 0);
    input.text(entry.value ? std::string_view(*entry.value) : std::string_view{});
  }
}

void put_override(Input& input, const Override* override_) {
  const bool set = override_ && override_->value;
  input.number(set ? 1 : 0);
  if (!set) return;
  input.number(static_cast<std::uint64_t>(*override_->value));
  input.text(override_->reason);
  input.text(override_->by);
  input.number(static_cast<std::uint64_t>(override_->until_ms));
}

/// Adds nothing if the instance is reachable, as earlier versions do.
void put_unreachable(Input& input, const Record& record) {
  if (!is_unreachable(record)) return;
  input.number(time_of(record.unreachable->version));
  input.text(record.unreachable->reason);
}

}  // namespace

ContentHash hash_of(const Entry& entry) {
  assert(entry.record.registration);
  const Registration& registration = *entry.record.registration;
  thread_local Input input;  // reuses its memory, because this runs at every change
  input.clear();
  input.text(*entry.service);
  input.text(entry.id);
  input.number(registration.incarnation);
  input.number(static_cast<std::uint64_t>(registration.reported));
  input.number(static_cast<std::uint64_t>(entry.visible));
  input.number(std::uint64_t{registration.lease.interval_s} << 32 | registration.lease.duration_s);
  input.text(*registration.payload);
  put_metadata_overrides(input, entry.shown_patches());
  if (entry.allotment) input.number(entry.allotment->is_drained ? 1 : 0);
  put_override(input, entry.record.override_.get());
  put_unreachable(input, entry.record);
  if (is_zone_restored(entry.record)) input.text("zone");  // earlier versions show another zone, and add nothing
  const XXH128_hash_t hash = XXH3_128bits(input.bytes().data(), input.bytes().size());
  return {hash.low64, hash.high64};
}

}  // namespace muster::core

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include "proto/model/instance.hpp"

namespace muster::model {

/// An Instance, packed into bytes. The node that accepts a registration packs it once; nodes store, compare and send
/// these bytes. Equal instances pack to equal bytes. Immutable and shared; safe on any thread.
///
/// The count of owners and the bytes share one allocation, because each instance has a payload.
class Payload {
 public:
  Payload() = default;
  /// Copies the bytes without checking them.
  explicit Payload(std::string_view bytes);

  explicit operator bool() const { return block_ != nullptr; }
  /// Whether both share the same memory. Use `*` to compare the bytes.
  bool operator==(const Payload&) const = default;

  // These need a payload that is not null.
  std::string_view operator*() const { return {data(), size()}; }
  std::size_t size() const { return block_->size; }
  const char* data() const { return reinterpret_cast<const char*>(block_.get() + 1); }

 private:
  /// The bytes follow it in the same allocation.
  struct Block {
    std::atomic<std::uint32_t> owners;
    std::uint32_t size;

    void release() noexcept;
    friend void intrusive_ptr_add_ref(Block* block) { block->owners.fetch_add(1, std::memory_order_relaxed); }
    friend void intrusive_ptr_release(Block* block) { block->release(); }
  };

  boost::intrusive_ptr<Block> block_;
};

Payload pack(const Instance& instance);

/// The checks within a packed instance, whose bytes must outlive this object. They are read only on demand.
class PackedChecks {
 public:
  PackedChecks() = default;
  explicit PackedChecks(std::string_view stored) : stored_(stored) {}

  bool empty() const { return stored_.empty(); }
  Check first() const { return empty() ? Check() : read_stored_check(stored_); }
  std::vector<Check> all() const { return read_stored_checks(stored_); }
  bool operator==(const PackedChecks&) const = default;

 private:
  std::string_view stored_;
};

/// An Instance as views into its packed bytes, which must outlive it. Only the metadata is allocated. Fields mean the
/// same as in Instance.
struct PayloadView {
  bool id_given = true;
  bool coordinating = false;
  bool native = false;
  NodeChoice node_choice = NodeChoice::sticky;
  EmptyTexts empty_texts;
  Port port;
  Port secure_port;
  std::int32_t country_id = 1;
  std::string_view host_name, address, zone, vip_address, secure_vip_address, home_page_url, status_page_url,
      health_check_url, secure_health_check_url, app_group, asg_name, sid, data_center;
  PackedChecks checks;
  std::vector<std::pair<std::string_view, std::string_view>> data_center_metadata;
  std::vector<std::pair<std::string_view, std::string_view>> metadata;
};

/// Reads packed bytes. Skips the fields of later releases. Returns false if the bytes are damaged. Reuses
/// the memory of `view`.
bool unpack(std::string_view bytes, PayloadView& view);
/// Returns a new view. If unpack() refuses the bytes, fields may be missing.
PayloadView unpacked(std::string_view bytes);

/// The fields that tell how to reach an instance, as views into its packed bytes.
struct Addresses {
  Port port;
  Port secure_port;
  std::string_view address, vip_address, secure_vip_address;
};

/// Reads only these fields, which is faster than unpack() and allocates nothing. If unpack() refuses the bytes, fields
/// may be missing.
Addresses addresses_in(std::string_view bytes);

/// If this is true, addresses_in() gives equal results for both. It is much faster, and true for most such pairs.
bool begin_alike(std::string_view bytes, std::string_view other);

/// Whether the instance has a check. It reads only the first field.
bool has_check(std::string_view bytes);
std::vector<Check> checks_in(std::string_view bytes);

/// Returns the same instance at another address. Precondition: unpack() accepts the bytes, and they have an address.
Payload with_address(std::string_view bytes, const std::string& address);
Payload with_host_name(std::string_view bytes, const std::string& name);
/// The same for its checks. Without any, it gets one of the kind `none`. Precondition: has_check(bytes).
Payload with_checks(std::string_view bytes, const std::vector<Check>& checks);
/// For an instance that was unpacked from `earlier` and packed again: adds the fields of later releases.
Payload with_unknown_fields(std::string_view bytes, std::string_view earlier);

/// What this release reads of a payload, as capabilities for its peers. See "Growing the format" in
/// proto/peer/README.md.
std::vector<std::string> payload_capabilities();

bool has_check_that_warns(const PayloadView& view);

/// Returns the first of these that is not empty: the native zone, `zone` in the metadata, Amazon's availability zone.
std::string_view effective_zone(const PayloadView& view);

}  // namespace muster::model

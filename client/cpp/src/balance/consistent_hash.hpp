#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace muster::detail {

/// Weighted rendezvous hashing (Thaler and Ravishankar, 1998) over a fixed number of slots. docs/client-contract.md
/// defines each step, since all languages must agree on the owner of a key.
constexpr std::uint32_t hash_slots = 1U << 20U;

/// The last step of MurmurHash3. Each bit of the value changes about half of the result.
constexpr std::uint32_t mix(std::uint32_t value) {
  value ^= value >> 16U;
  value *= 0x85ebca6b;
  value ^= value >> 13U;
  value *= 0xc2b2ae35;
  return value ^ value >> 16U;
}

std::uint32_t hash_of_key(std::string_view key) noexcept;
inline std::uint32_t slot_of(std::string_view key) noexcept {
  return hash_of_key(key) % hash_slots;
}

/// How many other slots a call asks for an owner.
constexpr std::uint32_t other_slots = 32;

/// The slot that is asked for another owner after `attempt` of them cannot be used.
constexpr std::uint32_t other_slot(std::uint32_t slot, std::uint32_t attempt) {
  return mix(slot + attempt * 0x9e3779b9) % hash_slots;
}

/// Two random words for each id, `a` in the upper half and `b` in the lower one.
std::uint64_t hash_of_id(std::string_view id);

/// -log2(value / 2^32) in units of 2^-32. The value is not 0.
std::uint64_t distance(std::uint32_t value) noexcept;

/// The value of an instance for a slot. It is never 0.
constexpr std::uint32_t value_of(std::uint64_t hash_of_id, std::uint32_t slot) {
  const auto a = static_cast<std::uint32_t>(hash_of_id >> 32U);
  const auto b = static_cast<std::uint32_t>(hash_of_id);
  const std::uint32_t value = mix(mix(slot ^ a) + b);
  return value == 0 ? 1 : value;
}

/// Whether the first instance comes before the second one, given their values for the slot and their weights.
inline bool is_nearer(std::uint32_t value, std::uint32_t weight, std::uint32_t other,
                      std::uint32_t other_weight) noexcept {
  // With equal weights the greater value has the smaller distance.
  return weight == other_weight ? value > other : distance(value) * other_weight < distance(other) * weight;
}

/// The instance that owns a slot, among those that `compare` got.
class Owner {
 public:
  explicit Owner(std::uint32_t slot) : slot_(slot) {}

  void compare(std::uint32_t at, std::uint64_t hash_of_id, std::uint32_t weight) noexcept {
    const std::uint32_t value = value_of(hash_of_id, slot_);
    if (weight_ != 0 && !is_nearer(value, weight, value_, weight_)) return;
    position_ = at;
    value_ = value;
    weight_ = weight;
  }

  std::uint32_t position() const noexcept { return position_; }

 private:
  std::uint32_t slot_;
  std::uint32_t position_ = 0;
  std::uint32_t value_ = 0;
  std::uint32_t weight_ = 0;
};

/// Remembers the owner of each slot that was asked for. It needs 8 MiB, from the first use on.
class Owners {
 public:
  Owners() = default;
  ~Owners() { delete[] owners_.load(); }
  Owners(const Owners&) = delete;
  Owners& operator=(const Owners&) = delete;

  /// The writer calls these two around each change of the list.
  void begin_change() noexcept { version_.fetch_add(1, std::memory_order_acq_rel); }
  void end_change() noexcept { version_.fetch_add(1, std::memory_order_acq_rel); }

  /// Returns the position of the owner. `find` computes it from the list.
  template <class Find>
  std::uint32_t of(std::uint32_t slot, Find find) noexcept {
    const std::uint32_t version = version_.load(std::memory_order_acquire);
    std::atomic<std::uint64_t>* owners = table();
    if (owners == nullptr || version % 2 == 1) return find(slot);  // the list changes at this moment
    const std::uint64_t known = owners[slot].load(std::memory_order_acquire);
    if (known >> 32U == version) return static_cast<std::uint32_t>(known);
    const std::uint32_t found = find(slot);
    owners[slot].store(std::uint64_t{version} << 32U | found, std::memory_order_release);
    return found;
  }

 private:
  /// Returns nullptr while another thread creates the table, and if there was no memory for it.
  std::atomic<std::uint64_t>* table() noexcept;

  std::atomic<std::uint32_t> version_{2};  // entries of an older version do not count; 0 is that of an empty entry
  std::atomic<std::atomic<std::uint64_t>*> owners_{nullptr};
  std::atomic_flag creating_;
};

}  // namespace muster::detail

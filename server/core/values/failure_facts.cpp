#include "server/core/values/failure_facts.hpp"

#include <xxhash.h>

#include <algorithm>

#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

/// The record stores this hash, so that it stops matching when the instance changes its address.
std::uint32_t short_hash_of_address(const Record& record) {
  const std::string_view address = model::addresses_in(*record.registration->payload).address;
  return static_cast<std::uint32_t>(XXH3_64bits(address.data(), address.size()));
}

}  // namespace

bool has_own_address(const Record& record) {
  const auto hash = field::hash_of_own_address.in(record).value;
  return hash && *hash == short_hash_of_address(record);
}

void set_own_address(Record& record, bool is_own, const Version& version) {
  field::hash_of_own_address.set(record, version, is_own ? std::optional(short_hash_of_address(record)) : std::nullopt);
}

WallMs appeared_ms(const Record& record) {
  if (const auto stored = field::appeared.in(record).value) return *stored;
  Times times;
  read_times(record, times);
  return times.up_since_ms == 0 ? times.registered_ms : std::min(times.registered_ms, times.up_since_ms);
}

void set_appeared(Record& record, WallMs at_ms, const Version& version) {
  if (field::appeared.in(record).value != at_ms) field::appeared.set(record, version, at_ms);
}

WallMs last_heard_ms(const Record& record) {
  Times times;
  read_times(record, times);
  return std::max(times.registered_ms, field::heard.in(record).value.value_or(0));
}

void set_heard(Record& record, WallMs at_ms, const Version& version) {
  const WallMs failed_ms = field::failure.in(record).value.value_or(Failure{}).began_ms;
  field::heard.set(record, version, std::max({at_ms, failed_ms, field::heard.in(record).value.value_or(0)}));
}

std::optional<Failure> last_failure(const Record& record) {
  const auto failure = field::failure.in(record).value;
  return failure && failure->began_ms > last_heard_ms(record) ? failure : std::nullopt;
}

}  // namespace muster::core

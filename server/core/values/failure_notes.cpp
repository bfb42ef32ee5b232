#include "server/core/values/failure_notes.hpp"

#include <xxhash.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <boost/container/static_vector.hpp>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

// The names and the values are stored, so their form never changes.
constexpr std::string_view own_address_extension = "address";  ///< short_hash_of_address()
constexpr std::string_view appearance_extension = "appeared";
constexpr std::string_view heard_extension = "heard";
constexpr std::string_view failure_extension = "failure";  ///< its beginning and its end
constexpr std::string_view silence_extension = "silent";
constexpr std::string_view old_successors_extension = "successors";

using NotedNumbers = boost::container::static_vector<std::uint64_t, 2>;

NotedNumbers read_numbers(const Record& record, std::string_view name) {
  NotedNumbers out;
  const MetadataOverride* note = find_extension(record, name);
  if (note == nullptr || !note->value) return out;
  for (std::string_view rest = *note->value; !rest.empty() && out.size() < NotedNumbers::static_capacity;) {
    std::from_chars(rest.data(), rest.data() + rest.size(), out.emplace_back());
    rest.remove_prefix(std::min(rest.find(','), rest.size() - 1) + 1);
  }
  return out;
}

void write_numbers(Record& record, DeclaredExtension kind, const NotedNumbers& numbers, const Version& version) {
  std::string text;
  for (const std::uint64_t number : numbers) text.append(text.empty() ? "" : ",").append(std::to_string(number));
  set_extension(record, kind, {version, text.empty() ? std::nullopt : std::optional(std::move(text))});
}

/// A faulty peer may send any number, and sums of times must not overflow.
WallMs as_noted_time(std::uint64_t number) {
  return static_cast<WallMs>(std::min(number, model::incarnation_max));
}

std::uint64_t as_noted_number(WallMs time_ms) {
  return static_cast<std::uint64_t>(std::max<WallMs>(time_ms, 0));
}

/// The note stores this hash, so that it stops matching when the instance changes its address.
std::uint32_t short_hash_of_address(const Record& record) {
  const std::string_view address = model::addresses_in(*record.registration->payload).address;
  return static_cast<std::uint32_t>(XXH3_64bits(address.data(), address.size()));
}

}  // namespace

bool has_own_address(const Record& record) {
  const NotedNumbers noted = read_numbers(record, own_address_extension);
  return !noted.empty() && noted[0] == short_hash_of_address(record);
}

void note_own_address(Record& record, bool is_own, const Version& version) {
  write_numbers(record, own_address_extension, is_own ? NotedNumbers{short_hash_of_address(record)} : NotedNumbers{},
                version);
}

WallMs appeared_ms(const Record& record) {
  if (const NotedNumbers noted = read_numbers(record, appearance_extension); !noted.empty())
    return as_noted_time(noted[0]);
  Times times;
  read_times(record, times);
  return times.up_since_ms == 0 ? times.registered_ms : std::min(times.registered_ms, times.up_since_ms);
}

void note_appearance(Record& record, WallMs at_ms, const Version& version) {
  const NotedNumbers wanted{as_noted_number(at_ms)};
  if (read_numbers(record, appearance_extension) != wanted)
    write_numbers(record, appearance_extension, wanted, version);
}

WallMs last_heard_ms(const Record& record) {
  Times times;
  read_times(record, times);
  const NotedNumbers noted = read_numbers(record, heard_extension);
  return std::max(times.registered_ms, noted.empty() ? 0 : as_noted_time(noted[0]));
}

void note_heard(Record& record, WallMs at_ms, const Version& version) {
  for (const std::string_view earlier : {heard_extension, failure_extension})
    if (const NotedNumbers noted = read_numbers(record, earlier); !noted.empty())
      at_ms = std::max(at_ms, as_noted_time(noted[0]));
  write_numbers(record, heard_extension, {as_noted_number(at_ms)}, version);
}

std::optional<Failure> noted_failure(const Record& record) {
  const NotedNumbers noted = read_numbers(record, failure_extension);
  if (noted.size() < 2 || as_noted_time(noted[0]) <= last_heard_ms(record)) return std::nullopt;
  return Failure{as_noted_time(noted[0]), as_noted_time(noted[1])};
}

void note_failure(Record& record, Failure failure, const Version& version) {
  write_numbers(record, failure_extension, {as_noted_number(failure.began_ms), as_noted_number(failure.ended_ms)},
                version);
}

bool has_old_successors(const Record& record) {
  return is_checked(record) && !read_numbers(record, old_successors_extension).empty();
}

void end_old_successors(Record& record, const Version& version) {
  write_numbers(record, old_successors_extension, {}, version);
}

bool has_noted_silence(const Record& record, std::uint64_t target_hash) {
  return std::ranges::count(read_numbers(record, silence_extension), target_hash) > 0;
}

void note_silence(Record& record, std::optional<std::uint64_t> target_hash, const Version& version) {
  write_numbers(record, silence_extension, target_hash ? NotedNumbers{*target_hash} : NotedNumbers{}, version);
}

}  // namespace muster::core

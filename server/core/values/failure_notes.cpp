#include "server/core/values/failure_notes.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>
#include <utility>

#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

// The names are stored, so they never change.
constexpr std::string_view successors_extension = "successors";  ///< the last number is life_of()
constexpr std::string_view companions_extension = "companions";
constexpr std::string_view silence_extension = "silent";

std::vector<std::uint64_t> read_numbers(const Record& record, std::string_view name) {
  std::vector<std::uint64_t> out;
  const MetadataOverride* note = find_extension(record, name);
  if (note == nullptr || !note->value) return out;
  for (std::string_view rest = *note->value; !rest.empty() && out.size() <= noted_hashes_max;) {
    std::from_chars(rest.data(), rest.data() + rest.size(), out.emplace_back());
    rest.remove_prefix(std::min(rest.find(','), rest.size() - 1) + 1);
  }
  return out;
}

void write_numbers(Record& record, std::string_view name, const std::vector<std::uint64_t>& numbers,
                   const Version& version) {
  std::string text;
  for (const std::uint64_t number : numbers) text.append(text.empty() ? "" : ",").append(std::to_string(number));
  set_extension(record, name, {version, text.empty() ? std::nullopt : std::optional(std::move(text))});
}

std::uint64_t life_of(const Record& record) {
  return is_checked(record) ? record.registration->rank : record.home.version.clock;
}

}  // namespace

std::vector<std::uint64_t> noted_successors(const Record& record) {
  std::vector<std::uint64_t> out = read_numbers(record, successors_extension);
  if (out.empty() || !record.registration || out.back() != life_of(record)) return {};
  out.pop_back();
  return out;
}

void note_successors(Record& record, std::vector<std::uint64_t> key_hashes, const Version& version) {
  if (!key_hashes.empty()) key_hashes.push_back(life_of(record));
  write_numbers(record, successors_extension, key_hashes, version);
}

std::vector<std::uint64_t> noted_companions(const Record& record) {
  return read_numbers(record, companions_extension);
}

void note_companions(Record& record, const std::vector<std::uint64_t>& service_hashes, const Version& version) {
  write_numbers(record, companions_extension, service_hashes, version);
}

bool has_noted_silence(const Record& record, std::uint64_t target_hash) {
  return std::ranges::count(read_numbers(record, silence_extension), target_hash) > 0;
}

void note_silence(Record& record, std::optional<std::uint64_t> target_hash, const Version& version) {
  write_numbers(record, silence_extension, target_hash ? std::vector{*target_hash} : std::vector<std::uint64_t>(),
                version);
}

}  // namespace muster::core

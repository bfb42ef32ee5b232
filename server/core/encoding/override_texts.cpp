#include "server/core/encoding/override_texts.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "proto/model/utf8.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

/// By Purpose.
constexpr std::array<std::string_view, 5> purpose_texts{"", "inherited from its earlier registration",
                                                        "disabled through Nacos's API",
                                                        "Consul maintenance: ", "Consul node maintenance: "};
/// Without this reason, the removal of a drain ends all earlier drains, as the users of 0.3.0 expect.
constexpr std::string_view spares_owners_reason = "only the override without an owner";

Purpose purpose_in(std::string_view reason) {
  std::size_t purpose = purpose_texts.size() - 1;
  while (!reason.starts_with(purpose_texts.at(purpose))) --purpose;
  return static_cast<Purpose>(purpose);
}

bool is_ambiguous_reason(std::string_view text) {
  return purpose_in(text) != Purpose::other;
}

bool is_ambiguous_author(std::string_view text) {
  return text.starts_with(author_of_summary({})) || is_author_via(text);
}

std::string_view as_written(std::string_view stored, bool (*is_ambiguous)(std::string_view)) {
  if (!stored.starts_with(text_escape)) return stored;
  const std::string_view rest = without_escape(stored);
  return rest.starts_with(text_escape) || is_ambiguous(rest) ? rest : stored;
}

std::string escaped_if(bool is_ambiguous, std::string_view text) {
  constexpr std::size_t bytes_that_peers_read = 65'536;
  if (!is_ambiguous && !text.starts_with(text_escape)) return std::string(text);
  return std::string(text_escape).append(model::utf8_prefix(text, bytes_that_peers_read - text_escape.size()));
}

/// The value of the extension is "HASH CLOCK".
struct EndedReason {
  std::string name, hash;
  std::uint64_t clock = 0;

  void write_to(Record& record, const Version& version) const {
    set_extension(record, name, {version, hash + " " + std::to_string(clock)});
  }
};

std::vector<EndedReason> ended_reasons(const Record& record) {
  std::vector<EndedReason> out;
  if (!record.extensions) return out;
  for (const auto& [name, stored] : *record.extensions) {
    if (!name.starts_with(family::ended_reasons.prefix) || !stored.value) continue;
    std::string_view text = *stored.value;
    out.push_back({name, std::to_string(take_decimal(text).value_or(0)), take_decimal(text).value_or(0)});
  }
  return out;
}

}  // namespace

Purpose purpose_of(const Override& override_) {
  return purpose_in(override_.reason);
}

std::string stored_reason(Purpose purpose) {
  return std::string(purpose_texts.at(static_cast<std::size_t>(purpose)));
}

/// Nothing reads the purpose of an owner's drain.
std::string escaped_reason(std::string_view text, bool has_owner) {
  return escaped_if(!has_owner && is_ambiguous_reason(text), text);
}

std::string escaped_author(std::string_view text) {
  return escaped_if(is_ambiguous_author(text), text);
}

std::string_view reason_as_written(std::string_view stored) {
  return as_written(stored, is_ambiguous_reason);
}

std::string_view author_as_written(std::string_view stored) {
  return as_written(stored, is_ambiguous_author);
}

Override removal_of_drain(std::string by, bool of_all_owners) {
  return {.reason = std::string(of_all_owners ? "" : spares_owners_reason), .by = std::move(by)};
}

bool ends_all_drains(const Override& override_) {
  const bool is_callers_removal = !override_.value && !override_.ends;
  return is_callers_removal && !override_.ends_with_cancel && override_.reason != spares_owners_reason;
}

void end_unseen_override(Record& record, Purpose purpose, const Version& version) {
  set_extension(record, family::ended_purposes.name(stored_reason(purpose)), {version, std::nullopt});
}

void end_unseen_drain(Record& record, std::string_view reason, const Version& version) {
  const std::string hash = decimal_hash(reason);
  const std::vector<EndedReason> ended = ended_reasons(record);
  auto reused = std::ranges::find(ended, hash, &EndedReason::hash);
  if (reused == ended.end() && ended.size() >= family::ended_reasons.count_max)
    reused = std::ranges::min_element(ended, {}, &EndedReason::clock);
  const std::string name = reused != ended.end() ? reused->name : family::ended_reasons.name(hash);
  EndedReason{name, hash, version.clock}.write_to(record, version);
}

void keep_ends_of_drains(Record& record, const Record& before, const Version& version) {
  for (const EndedReason& ended : ended_reasons(before))
    if (find_extension(record, ended.name) == nullptr) ended.write_to(record, version);
}

bool is_ended_by_reason(const Record& record, const Override& override_) {
  return std::ranges::any_of(ended_reasons(record), [&](const EndedReason& ended) {
    return ended.clock > first_set(override_).clock && ended.hash == decimal_hash(reason_as_written(override_.reason));
  });
}

bool is_ended_by_request(const Record& record, const Override& override_) {
  const Version end = version_of_extension(record, family::ended_purposes.name(stored_reason(purpose_of(override_))));
  return end > first_set(override_) || is_ended_by_reason(record, override_);
}

}  // namespace muster::core

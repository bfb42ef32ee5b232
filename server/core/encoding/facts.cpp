#include "server/core/encoding/facts.hpp"

#include <algorithm>
#include <charconv>
#include <format>

#include "proto/model/limits.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/extensions.hpp"
#include "server/core/encoding/stored_requests.hpp"

// The id of a fact is its kind, a space and its name. Its extension has the time, a comma and the author. Unless the
// fact has ended, a line feed and the value follow.
namespace muster::core {
namespace {

/// The id of such a cancel is "n" for a node or "s" for a service, and then the name in hexadecimal.
std::optional<Key> key_of_cancelled_retirement(std::string_view id) {
  std::string name;
  for (std::size_t at = 1; at + 2 <= id.size(); at += 2) {
    std::uint8_t byte = 0;
    std::from_chars(&id[at], &id[at] + 2, byte, 16);
    name.push_back(static_cast<char>(byte));
  }
  if (model::check_stored_name("name", name, name.size())) return std::nullopt;
  return key_of_fact(id.starts_with('n') ? FactKind::retired_node : FactKind::retired_service, name);
}

}  // namespace

Key key_of_fact(FactKind kind, std::string_view name) {
  return {facts_service, std::string(rules_of(kind).name).append(" ").append(name)};
}

Fact fact_named_by(const Key& key) {
  const std::string_view kind = std::string_view(key.id).substr(0, key.id.find(' '));
  const auto* const rules = std::ranges::find(fact_rules, kind, &FactRules::name);
  if (rules == fact_rules.end() || kind.size() == key.id.size()) return {.name = key.id};
  return {.kind = static_cast<FactKind>(rules - fact_rules.begin()), .name = key.id.substr(kind.size() + 1)};
}

bool is_fact(const Record& record) {
  return !record.registration && find_extension(record, fact_extension) != nullptr;
}

Fact fact_in(const Key& key, const Record& record) {
  const MetadataOverride& stored = *find_extension(record, fact_extension);
  Fact out = fact_named_by(key);
  out.version = stored.version;
  std::string_view text = stored.value ? std::string_view(*stored.value) : std::string_view();
  out.at_ms = static_cast<VersionMs>(take_time(text).value_or(0));
  const std::size_t end_of_author = text.find('\n');
  out.by = text.substr(0, end_of_author);
  if (end_of_author != std::string_view::npos) out.value = text.substr(end_of_author + 1);
  return out;
}

Record record_of(const Fact& fact) {
  std::string text = std::format("{},{}", fact.at_ms, fact.by);
  if (fact.value) text.append("\n").append(*fact.value);
  Record out;
  set_extension(out, fact_extension, {fact.version, std::move(text)});
  return out;
}

std::optional<peer::KeyedRecord> fact_from_cancel(const peer::KeyedRecord& item) {
  if (!is_removal_of_unknown(item.record)) return std::nullopt;
  std::optional<Key> key;
  if (item.key.service == cancelled_retirements_service)
    key = key_of_cancelled_retirement(item.key.id);
  else if (item.key.service == host_drains_service && !is_carrier_of_drain(item.key))
    key = key_of_fact(FactKind::request, item.key.id);
  if (!key) return std::nullopt;
  const Fact fact{.value = "", .at_ms = removed_ms(item.record), .version = item.record.tombstone->cancelled};
  return peer::KeyedRecord{*std::move(key), record_of(fact)};
}

}  // namespace muster::core

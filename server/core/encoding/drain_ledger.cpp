#include "server/core/encoding/drain_ledger.hpp"

#include <xxhash.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include "proto/model/limits.hpp"
#include "proto/model/utf8.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/default_owners.hpp"
#include "server/core/encoding/extensions.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::core {
namespace {

// An extension must be UTF-8. So each number is decimal and ends with a space, and each text follows its length.
struct LedgerWriter {
  std::string out;

  void number(std::uint64_t value) { out.append(std::to_string(value)).push_back(' '); }
  void text(std::string_view value) {
    number(value.size());
    out.append(value);
  }
  void version(const Version& value) {
    for (const std::uint64_t part : {value.clock, value.origin.node, value.origin.boot}) number(part);
  }
};

struct LedgerReader {
  std::string_view rest;
  bool good = true;

  std::uint64_t number(std::uint64_t max = UINT64_MAX) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), value);
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    good = good && error == std::errc{} && value <= max && rest.starts_with(' ');
    if (!good) return 0;
    rest.remove_prefix(1);
    return value;
  }
  std::string text() {
    const std::uint64_t size = number();
    std::string value(rest.substr(0, size));
    rest.remove_prefix(value.size());
    good = good && value.size() == size && model::valid_utf8(value);
    return value;
  }
  Version version() { return {number(model::clock_max), {number(), number()}}; }
};

std::string text_of_ledger(const DrainLedger& ledger) {
  LedgerWriter writer;
  writer.version(ledger.all_ended);
  for (const auto& [owner, write] : ledger.writes) {
    writer.text(owner);
    writer.version(write.version);
    writer.version(write.ends);
    writer.number(write.value ? static_cast<std::uint64_t>(*write.value) + 1 : 0);
    writer.number(static_cast<std::uint64_t>(write.until_ms));
    writer.number(write.ends_with_cancel ? 1 : 0);
    writer.text(write.by);
    writer.text(write.reason);
  }
  return std::move(writer.out);
}

}  // namespace

OverridesByOwner overrides_by_owner(const Record& record) {
  if (!override_value(record)) return {};
  OverridesByOwner out;
  if (has_owned_drains(record)) out = DrainLedger::of(record).writes;
  std::erase_if(out, [](const auto& item) { return !item.second.value; });
  if (out.empty()) out.emplace("", *record.override_);
  return out;
}

bool has_owned_drains(const Record& record) {
  return record.override_ && is_summary(*record.override_) && has_drain_ledger(record);
}

model::ShownOverride unowned_override(const Record& record) {
  if (!has_owned_drains(record)) return record.override_;
  const OverridesByOwner writes = DrainLedger::of(record).writes;
  return writes.contains("") ? model::ShownOverride(writes.at("")) : model::ShownOverride();
}

std::string author_of_override(const Record& record) {
  if (!record.override_->ends) return record.override_->by;
  if (DrainLedger::version_in(record) < record.override_->version) return {};
  const OverridesByOwner writes = DrainLedger::of(record).writes;
  const auto last = std::ranges::max_element(writes, {}, [](const auto& item) { return item.second.version; });
  if (last == writes.end()) return {};
  const auto& [owner, write] = *last;
  if (write.ends && (owner.empty() || !is_drain_from_host(write))) return {};
  if (owner.empty() || is_default_owner(owner, name_of_author(write.by))) return write.by;
  return author_with_remark(write.by, "owner " + owner);
}

bool has_drain_from_host(const Record& record) {
  const auto is_from_host = [](const auto& item) { return !item.first.empty() && is_drain_from_host(item.second); };
  return has_owned_drains(record) && std::ranges::any_of(overrides_by_owner(record), is_from_host);
}

Record only_overrides(const Record& record) {
  Record out;
  if (override_value(record)) out.override_ = record.override_;
  if (has_owned_drains(record)) set_extension(out, ledger_extension, *find_extension(record, ledger_extension));
  return out;
}

DrainLedger DrainLedger::of(const Record& record) {
  const MetadataOverride* stored = find_extension(record, ledger_extension);
  if (stored == nullptr || !stored->value) return {};
  LedgerReader reader{*stored->value};
  // Only a faulty peer sends writes that are later than their ledger. Nothing could end them.
  const auto is_valid = [&](const Version& version) { return reader.good && version && version <= stored->version; };
  DrainLedger out;
  if (const Version version = reader.version(); is_valid(version)) out.all_ended = version;
  while (reader.good && !reader.rest.empty()) {
    const std::string owner = reader.text();
    Override write;
    write.version = reader.version();
    write.ends = reader.version();
    if (const std::uint64_t value = reader.number(static_cast<std::uint64_t>(Status::unknown) + 1))
      write.value = static_cast<Status>(value - 1);
    write.until_ms = static_cast<std::int64_t>(reader.number());
    write.ends_with_cancel = reader.number(1) == 1;
    write.by = reader.text();
    write.reason = reader.text();
    if (is_valid(write.version) && write.ends <= write.version) out.writes[owner] = write;
  }
  return out;
}

Version DrainLedger::version_in(const Record& record) {
  return version_of_extension(record, ledger_extension);
}

bool DrainLedger::is_stored_in(const Record& record) const {
  const MetadataOverride* stored = find_extension(record, ledger_extension);
  return stored != nullptr && stored->value == text_of_ledger(*this);
}

void DrainLedger::store_in(Record& record, const Version& version) const {
  set_extension(record, ledger_extension, {version, text_of_ledger(*this)});
}

bool DrainLedger::has_owners() const {
  return std::ranges::any_of(writes, [](const auto& item) { return !item.first.empty() && item.second.value; });
}

Override DrainLedger::summary() const {
  constexpr std::size_t summary_text_bytes_max = 4096;
  Override out;
  out.value = Status::out_of_service;
  DrainLedger content;
  std::string owners;
  bool is_endless = false;
  for (const auto& [owner, write] : writes) {
    if (!write.value) continue;
    content.writes[owner] = {{}, write.value, write.reason, write.by, write.until_ms, /*ends_with_cancel=*/false, {}};
    if (write.value != Status::out_of_service) continue;
    if (!owner.empty()) owners.append(owners.empty() ? "" : ", ").append(owner);
    if (!write.reason.empty()) out.reason.append(out.reason.empty() ? "" : "; ").append(without_escape(write.reason));
    out.until_ms = std::max(out.until_ms, write.until_ms);
    is_endless = is_endless || write.until_ms == 0;
  }
  if (is_endless) out.until_ms = 0;
  out.reason.resize(model::utf8_prefix(out.reason, summary_text_bytes_max).size());
  // With this hash, the content hash of the instance covers all that readers see of each drain.
  const std::string text = text_of_ledger(content);
  out.by = author_of_summary(model::utf8_prefix(owners, summary_text_bytes_max));
  out.by.append(" #").append(std::to_string(XXH32(text.data(), text.size(), 0)));
  return out;
}

bool is_summary(const Override& override_) {
  return override_.value && override_.ends && override_.by.starts_with(author_of_summary({}));
}

bool same_summary(const Override& a, const Override& b) {
  return a.by == b.by && a.until_ms == b.until_ms;
}

Override as_ordinary(Override override_) {
  if (override_.by.starts_with(author_of_summary({}))) override_.by.erase(override_.by.find(':'), 1);
  return override_;
}

}  // namespace muster::core

#include "server/api/eureka/encode.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "proto/model/service_name.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::eureka {
namespace {

namespace dialect = muster::eureka;

/// Every client fetches the delta, so it is compressed thoroughly, up to this size. For a larger delta that would take
/// too long, and readers would get an older one meanwhile. A larger list is also written in several runs, since one
/// growing buffer would need three times its size.
constexpr std::size_t one_piece_bytes_max = std::size_t{8} << 20;
constexpr std::size_t further_run_bytes_max = std::size_t{1} << 20;

// The field `versions__delta` of a full read. Clients that read -1 there never fetch deltas. Netflix's server sends 1.
constexpr std::string_view registry_version = "1";
constexpr std::string_view picked_version = "-1";

const std::string& first_service(const core::Segment& segment) {
  return *segment.entries.front()->service;
}

const std::string& last_service(const core::Segment& segment) {
  return *segment.entries.back()->service;
}

std::string hash_of_registry(const core::RegistryView& view, const Presentation& presentation) {
  core::StatusCounts counts = view.counts;
  const std::size_t resting = presentation.resting ? presentation.resting->size() : 0;
  counts[static_cast<std::size_t>(core::Status::up)] -= resting;
  counts[static_cast<std::size_t>(core::Status::out_of_service)] += resting;
  return dialect::hash_code(counts);
}

/// Groups entries by service. Services and entries keep the order in which they come first.
std::vector<std::vector<const core::Entry*>> by_service(std::span<const core::EntryPtr> entries) {
  std::vector<std::vector<const core::Entry*>> groups;
  std::unordered_map<std::string_view, std::size_t> places;
  for (const core::EntryPtr& entry : entries) {
    const auto [place, is_new] = places.try_emplace(*entry->service, groups.size());
    if (is_new) groups.emplace_back();
    groups[place->second].push_back(entry.get());
  }
  return groups;
}

/// Encodes entries in any order. A list of the usual size is compressed as a whole, since none of it is cached.
DocumentPtr encode_list(std::span<const core::EntryPtr> entries, std::string_view version, std::string_view hash,
                        Form form, const Presentation& presentation, Compression compression, std::string tag = {},
                        std::optional<ListedState> listed = {}) {
  EntryWriter writer(presentation);
  std::string out;
  std::optional<DocumentBuilder> in_runs;
  const auto separate = [&](bool first) {
    if (!first && form.format == Format::json) out.push_back(',');
  };
  const auto end_run = [&] {
    if (!in_runs) in_runs.emplace(form);
    in_runs->run(run_of_text(out, form));
    std::string().swap(out);
  };
  dialect::open_list(out, version, hash, form.format, form.shape);
  const auto groups = by_service(entries);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    separate(i == 0);
    dialect::open_application(out, writer.app_of(*groups[i].front()), form.format);
    for (std::size_t j = 0; j < groups[i].size(); ++j) {
      separate(j == 0);
      writer.write(out, *groups[i][j], form.format, form.shape);
      if (out.size() > (in_runs ? further_run_bytes_max : one_piece_bytes_max)) end_run();
    }
    dialect::close_application(out, form.format);
  }
  dialect::close_list(out, version, hash, form.format, form.shape);
  if (!in_runs)
    return Document::of(form, form.gzip ? gzip(out, compression) : std::move(out), std::move(tag), std::move(listed));
  end_run();
  return in_runs->finish(std::move(tag), std::move(listed));
}

DocumentPtr encode_changes(core::DeltaView view, Form form, const Presentation& presentation, Compression compression,
                           std::string tag) {
  std::stable_partition(view.entries.begin(), view.entries.end(), [&](const core::EntryPtr& entry) {
    return (entry->action == core::Action::deleted) == presentation.removes_first;
  });
  const ListedState listed{view.registry->revision, hash_of_registry(*view.registry, presentation)};
  return encode_list(view.entries, std::to_string(presentation.first_delta_version + listed.revision), listed.hash,
                     form, presentation, compression, std::move(tag), listed);
}

}  // namespace

DocumentPtr encode_registry(const core::RegistryView& view, Form form, const Presentation& presentation,
                            std::string tag) {
  EntryWriter writer(presentation);
  DocumentBuilder builder(form);
  const std::string_view version = registry_version;
  const std::string hash = hash_of_registry(view, presentation);
  dialect::open_list(builder.text(), version, hash, form.format, form.shape);
  const core::Segment* before = nullptr;
  for (const core::SegmentPtr& segment : view.segments) {
    if (before == nullptr)
      dialect::open_application(builder.text(), model::upper_name(first_service(*segment)), form.format);
    else if (last_service(*before) != first_service(*segment))
      write_border(builder.text(), model::upper_name(first_service(*segment)), form.format);
    else if (form.format == Format::json)
      builder.text(",");
    builder.run(run_of(*segment, writer, form));
    before = segment.get();
  }
  if (before != nullptr) dialect::close_application(builder.text(), form.format);
  dialect::close_list(builder.text(), version, hash, form.format, form.shape);
  return builder.finish(std::move(tag), ListedState{view.revision, hash});
}

DocumentPtr encode_delta(const core::DeltaView& view, Form form, const Presentation& presentation, std::string tag) {
  return encode_changes(view, form, presentation, Compression::thorough, std::move(tag));
}

DocumentPtr encode_delta_of_all(core::DeltaView view, Form form, const Presentation& presentation) {
  std::set<std::pair<std::string_view, std::string_view>> changed;
  for (const core::EntryPtr& entry : view.entries) changed.emplace(*entry->service, entry->id);
  for (const core::SegmentPtr& segment : view.registry->segments)
    for (const core::EntryPtr& entry : segment->entries)
      if (!changed.contains({*entry->service, entry->id}))
        view.entries.push_back(with_action(entry, core::Action::added));
  return encode_changes(std::move(view), form, presentation, Compression::fast, {});
}

DocumentPtr encode_empty_delta(Form form, std::uint64_t version, std::string_view hash, std::string tag) {
  return encode_list({}, std::to_string(version), hash, form, {}, Compression::fast, std::move(tag));
}

DocumentPtr encode_service(const core::ServiceView& view, Form form, const Presentation& presentation,
                           std::string tag) {
  EntryWriter writer(presentation);
  DocumentBuilder builder(form);
  dialect::open_application_document(builder.text(), model::upper_name(view.name), form.format);
  bool first = true;
  for (const core::SegmentPtr& segment : view.segments) {
    if (!first && form.format == Format::json) builder.text(",");
    first = false;
    builder.run(run_of(*segment, writer, form));
  }
  dialect::close_application_document(builder.text(), form.format);
  return builder.finish(std::move(tag));
}

DocumentPtr encode_picked(const core::ListView& entries, Form form, const Presentation& presentation) {
  core::StatusCounts counts{};
  for (const core::EntryPtr& entry : entries) ++counts[static_cast<std::size_t>(shown_status(*entry, presentation))];
  return encode_list(entries, picked_version, dialect::hash_code(counts), form, presentation, Compression::fast);
}

EncodingCost cost_of_runs(const Segments& segments, Form form) {
  EncodingCost cost = std::chrono::microseconds(segments.size());
  for (const core::SegmentPtr& segment : segments)
    if (!is_cached(*segment, form)) cost += cost_of_entries(segment->entries, form);
  return cost;
}

/// A few entries stand for all, since reading a hundred thousand would block the loop. The rates were measured with
/// the instances of Spring's clients.
EncodingCost cost_of_entries(std::span<const core::EntryPtr> entries, Form form) {
  constexpr std::size_t samples_max = 8;
  constexpr std::array<std::size_t, segment_forms> nanoseconds_per_work{3, 12, 2, 6, 3, 16, 2, 8};
  const std::size_t samples = std::min(entries.size(), samples_max);
  std::size_t work = 0;
  for (std::size_t at = 0; at < samples; ++at) work += work_of(*entries[at * entries.size() / samples]);
  return EncodingCost(samples == 0 ? 0 : work * entries.size() / samples * nanoseconds_per_work[form.index()]);
}

bool is_worth_compressing(const Segments& segments) {
  std::size_t work = 0;
  for (const core::SegmentPtr& segment : segments)
    for (const core::EntryPtr& entry : segment->entries)
      if ((work += work_of(*entry)) >= gzip_bytes_min) return true;
  return false;
}

}  // namespace muster::api::eureka

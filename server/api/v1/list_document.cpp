#include "server/api/v1/list_document.hpp"

#include <mutex>
#include <vector>

#include "server/api/common/slots.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/v1/instance_document.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t instance_bytes = 700;  // a typical size, to reserve memory for a list

/// The filtered lists of one view that were encoded last.
class FilteredLists {
 public:
  using Text = std::shared_ptr<const std::string>;

  static const FilteredLists& of(const core::ServiceView& view) {
    core::Bodies::Value found = view.bodies.find(service_v1_filtered);
    if (!found) found = view.bodies.put(service_v1_filtered, std::make_shared<const FilteredLists>());
    return *static_cast<const FilteredLists*>(found.get());
  }

  Text find(const Selection& selection, bool compressed) const {
    const std::lock_guard lock(mutex_);
    for (const List& list : lists_)
      if (list.hash == selection.hash && list.compressed == compressed) return list.text;
    return nullptr;
  }

  void add(const core::ServiceView& view, const Selection& selection, bool compressed, Text text) const {
    const std::lock_guard lock(mutex_);
    lists_.push_back({selection.hash, compressed, selection.size, std::move(text)});
    instances_ += selection.size;
    while (lists_.size() > lists_max || instances_ > copies_max * view.size) {
      instances_ -= lists_.front().size;
      lists_.erase(lists_.begin());
    }
  }

 private:
  static constexpr std::size_t lists_max = 64;
  /// How often the lists may hold the whole service: enough for `status=UP` and each zone, plain and compressed.
  static constexpr std::size_t copies_max = 4;

  struct List {
    core::ContentHash hash;
    bool compressed;
    std::size_t size;
    Text text;
  };

  mutable std::mutex mutex_;
  mutable std::vector<List> lists_;  ///< the oldest first
  mutable std::size_t instances_ = 0;
};

core::LeaseState lease_state_of(const core::ServiceView& view, const std::string& id) {
  const auto mark = view.lease_states().find(id);
  return mark == view.lease_states().end() ? core::LeaseState::ok : mark->second;
}

void write_counts(muster::v1::JsonWriter& out, const core::StatusCounts& counts) {
  out.key("statuses").open_object();
  for (std::size_t i = 0; i < counts.size(); ++i)
    if (counts[i] != 0) out.count(model::to_string(static_cast<model::Status>(i)), counts[i]);
  out.close_object();
}

std::string encode_list(const core::ServiceView& view, const Selection& selection) {
  std::string text;
  text.reserve(selection.size * instance_bytes);
  muster::v1::JsonWriter out(text);
  out.open_object().text("service", view.name).count("revision", view.revision).text("hash", view.hash.hex());
  out.key("instances").open_array();
  InstanceDocument document;
  selection.for_each(view, [&](const core::Entry& entry) {
    document.open(entry);
    document.write(out, lease_state_of(view, entry.id));
  });
  out.close_array().close_object();
  return text;
}

}  // namespace

std::string etag_of(const core::ServiceView& view) {
  if (view.lease_states().empty()) return '"' + view.hash.hex() + '"';
  if (const core::Bodies::Value known = view.bodies.find(service_v1_tag))
    return *static_cast<const std::string*>(known.get());
  std::string lease_states;
  for (const auto& [id, state] : view.lease_states())
    lease_states.append(id).append(1, '\0').append(core::to_string(state)).append(1, '\0');
  const std::string of_lease_states = api::etag_of(lease_states);
  std::string tag = '"' + view.hash.hex() + '-' + of_lease_states.substr(1);
  view.bodies.put(service_v1_tag, std::make_shared<const std::string>(tag));
  return tag;
}

std::shared_ptr<const std::string> find_shared_list(const core::ServiceView& view, const Selection& selection,
                                                    bool compressed) {
  if (selection.size < view.size) return FilteredLists::of(view).find(selection, compressed);
  return std::static_pointer_cast<const std::string>(view.bodies.find(compressed ? service_v1_gzip : service_v1_plain));
}

std::shared_ptr<const std::string> shared_list(const core::ServiceView& view, const Selection& selection,
                                               bool compressed) {
  if (auto found = find_shared_list(view, selection, compressed)) return found;
  std::string text = compressed ? gzip(*shared_list(view, selection, false)) : encode_list(view, selection);
  text.shrink_to_fit();
  auto list = std::make_shared<const std::string>(std::move(text));
  if (selection.size == view.size)
    return std::static_pointer_cast<const std::string>(
        view.bodies.put(compressed ? service_v1_gzip : service_v1_plain, list));
  FilteredLists::of(view).add(view, selection, compressed, list);
  return list;
}

std::shared_ptr<const std::string> list_for_stream(const core::ServiceView& view, const Selection& selection) {
  constexpr std::size_t short_list_max = 32;
  static const auto mark = std::make_shared<const bool>(true);
  if (view.size > short_list_max || view.bodies.find(service_v1_was_streamed))
    return shared_list(view, selection, /*compressed=*/false);
  view.bodies.put(service_v1_was_streamed, mark);
  return std::make_shared<const std::string>(encode_list(view, selection));
}

std::string encode(const std::vector<core::OrphanedOverride>& overrides, std::size_t total) {
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().count("total", total).key("overrides").open_array();
  for (const core::OrphanedOverride& orphaned : overrides) {
    const core::Override& override_ = *orphaned.override_;
    if (!override_.value) continue;
    out.open_object().text("service", orphaned.key.service).text("id", orphaned.key.id);
    muster::v1::write_override(out, override_out(orphaned.as_record()));
    out.close_object();
  }
  out.close_array().close_object();
  return text;
}

std::string encode(const core::ServicesView& view) {
  const core::RegistryView& registry = *view.registry;
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().count("revision", registry.revision).text("hash", registry.hash.hex());
  out.count("instances", registry.size);
  write_counts(out, registry.counts);
  out.key("services").open_array();
  for (const core::ServiceSummary& service : core::in_order(view)) {
    out.open_object().text("name", *service.name).count("revision", service.revision).text("hash", service.hash.hex());
    out.count("instances", service.size);
    write_counts(out, service.counts);
    out.close_object();
  }
  out.close_array().close_object();
  return text;
}

}  // namespace muster::api::v1

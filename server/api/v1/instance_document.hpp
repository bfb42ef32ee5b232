#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/v1/write.hpp"
#include "server/core/node.hpp"

namespace muster::api::v1 {

/// The result refers to the override, which must be set.
muster::v1::OverrideOut override_out(const core::Record& record);

/// Writes entries of the registry as JSON. Reuses its buffers: use one object for a whole list.
class InstanceDocument {
 public:
  /// Selects the entry that the other functions use. It must live until the next call.
  void open(const core::Entry& entry) { open(entry, entry.shown_patches()); }
  /// The same, but without the metadata that a split adds.
  void open_as_stored(const core::Entry& entry) { open(entry, entry.record.metadata_overrides.get()); }
  /// Adds the last result of its check to the document of one instance.
  void add_last_check(const core::Node& node);

  std::string_view zone() const { return core::zone_of(entry_->record, payload_); }
  /// The value of a metadata key, with metadata overrides applied; none if there is no such key.
  std::optional<std::string_view> metadata(std::string_view key) const;
  const std::vector<std::pair<std::string_view, std::string_view>>& all_metadata() const { return metadata_; }
  const model::PayloadView& payload() const { return payload_; }
  std::vector<std::string> vip_keys() const { return core::vip_keys(payload_); }
  /// Whether a metadata override makes a value differ from the registered one.
  bool has_metadata_overrides() const { return !metadata_overrides_.empty(); }
  /// The fields of an element of a list. They refer to this object.
  muster::v1::InstanceOut content(core::LeaseState state) const;

  /// Writes an element of a list, without the fields that change at each renewal.
  void write(muster::v1::JsonWriter& out, core::LeaseState state) const;
  /// Writes a document of one instance, with the current times of its lease.
  void write(muster::v1::JsonWriter& out, const core::InstanceState& state, core::WallMs now_ms,
             std::span<const std::string> warnings) const;
  /// Writes that document for a client that may not read. It has the statuses, the lease, and the registration that the
  /// client has just sent, packed. If `sent` is empty, the fields of the registration are empty too.
  void write_receipt(muster::v1::JsonWriter& out, const core::InstanceState& state, core::WallMs now_ms,
                     std::span<const std::string> warnings, std::string_view sent) const;

 private:
  void open(const core::Entry& entry, const core::MetadataOverrides* patches);

  const core::Entry* entry_ = nullptr;
  model::PayloadView payload_;
  std::vector<std::pair<std::string_view, std::string_view>> metadata_;
  std::vector<muster::v1::MetadataOverrideOut> metadata_overrides_;
  std::optional<muster::v1::LastCheckOut> last_check_;
};

}  // namespace muster::api::v1

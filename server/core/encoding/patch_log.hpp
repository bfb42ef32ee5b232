#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "server/core/base/record.hpp"

// What callers have requested for each key of the metadata. merge/patches.hpp says why the overrides do not tell that.
namespace muster::core {

struct PatchRequest {
  Version version = {};
  bool is_undo = true;
  std::optional<std::string> value = {};  ///< of a patch; absent if it removes the key
};

/// The log has only hashes of keys, since a key may be as long as an extension can be.
using KeyHash = std::string;
KeyHash hash_of_key(std::string_view key);

/// The last request in the present life of the instance.
std::optional<PatchRequest> own_request(const Record& record, std::string_view key);
/// The last request from before the instance left and registered again. Its version has only a clock.
std::optional<PatchRequest> inherited_request(const Record& record, std::string_view key);
/// The version of the last patch of `key` that may be kept if the instance leaves and registers again, or zero.
Version heritable_request(const Record& record, std::string_view key);
/// The version of the last request to undo all patches, or zero.
Version undo_of_all(const Record& record);
/// The clock at which each key was last patched or undone. That of undo_of_all() is under the empty hash.
std::map<KeyHash, std::uint64_t> request_clocks(const Record& record);

/// Whether this metadata override of the record only stands for the registered value.
bool is_undone(const Record& record, std::string_view key, const MetadataOverride& entry);
/// Whether a node has written it by itself, so that its version is not that of a request.
bool is_correction(const Record& record, std::string_view key, const MetadataOverride& entry);

/// Gives the requests in `record` the versions that they have in `original`.
void restore_request_versions(Record& record, const Record& original);

/// Collects what one write adds to the log. Each setter belongs to the function above with the like name.
class PatchLogWrite {
 public:
  explicit PatchLogWrite(const Version& version) : version_(version) {}

  void set_own_request(std::string_view key, const PatchRequest& request);
  void set_inherited_request(const KeyHash& key, const PatchRequest& request);
  void set_heritable(std::string_view key);
  void set_undo_of_all();
  void set_undone(std::string_view key, const MetadataOverride& entry);
  void set_correction(std::string_view key, const MetadataOverride& entry);

  /// Whether the record has room for one more request for a key that has no override.
  bool has_room_in(const Record& record) const;
  void add_to(Record& record);

 private:
  Version version_;
  model::Extensions entries_;
};

}  // namespace muster::core

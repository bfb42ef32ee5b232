#include "server/core/values/gateway.hpp"

#include <utility>

#include "server/core/values/extensions.hpp"

namespace muster::core {
namespace {

// The names of extensions are stored, so they never change.
constexpr std::string_view gateway_extension = "gateway";
/// Marks that the cancel with the same version came through a gateway. Has no value.
constexpr std::string_view gateway_cancel_extension = "gateway_cancel";
/// Marks that the current override came through a gateway. Has no value.
constexpr std::string_view gateway_override_extension = "gateway_override";

}  // namespace

std::string_view gateway_of(const Record& record) {
  const MetadataOverride* noted = find_extension(record, gateway_extension);
  return noted != nullptr && noted->value ? std::string_view(*noted->value) : std::string_view();
}

void set_gateway(Record& record, std::string_view gateway, const Version& version) {
  MetadataOverride noted{version, std::nullopt};
  if (!gateway.empty()) noted.value = std::string(gateway);
  set_extension(record, gateway_extension, std::move(noted));
}

bool is_cancelled_by_gateway(const Record& record) {
  const MetadataOverride* mark = find_extension(record, gateway_cancel_extension);
  return mark != nullptr && record.tombstone && mark->version == record.tombstone->cancelled;
}

void mark_gateway_cancel(Record& record, const Version& cancelled) {
  set_extension(record, gateway_cancel_extension, {cancelled, std::nullopt});
}

bool is_override_of_gateway(const Record& record) {
  const MetadataOverride* mark = find_extension(record, gateway_override_extension);
  return mark != nullptr && record.override_ && record.override_->version < mark->version;
}

void mark_gateway_override(Record& record, const Version& version) {
  set_extension(record, gateway_override_extension, {version, std::nullopt});
}

}  // namespace muster::core

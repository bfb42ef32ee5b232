#include "client/sync/entry_layout.hpp"

#include <nlohmann/json.hpp>

#include "proto/v1/json_writer.hpp"

namespace muster::sync {
namespace {

// A value never leaves the process. It is a JSON array, or a reason after one of these.
constexpr char unusable_mark = '!', unclear_mark = '?';

}  // namespace

std::string EntryLayout::value_of(const Entry& original) {
  const Details& details = original.details;
  std::string text;
  v1::JsonWriter out(text);
  out.open_array().text(original.service).text(original.host).count(original.port);
  out.boolean(original.secure).boolean(original.up).open_object();
  for (const auto& [key, value] : original.metadata) out.text(key, value);
  out.close_object().text(details.zone).text(details.host_name).text(details.vip_address);
  out.text(details.secure_vip_address).count(details.second_port).text(details.rest).close_array();
  return text;
}

std::string EntryLayout::value_of_unusable(const std::string& why) {
  return unusable_mark + why;
}

std::string EntryLayout::value_of_unclear(const std::string& why) {
  return unclear_mark + why;
}

Result<std::optional<Entry>> EntryLayout::read(const std::string& /*key*/, const std::string& value) const {
  if (!value.starts_with('[')) {
    Error error(ErrorKind::invalid, value.substr(1));
    if (value.starts_with(unusable_mark)) error.problem = withdrawn;
    return error;
  }
  const auto values = nlohmann::json::parse(value);
  std::size_t at = 0;
  const auto take = [&](auto&... fields) { (values.at(at++).get_to(fields), ...); };
  Entry entry;
  Details& details = entry.details;
  take(entry.service, entry.host, entry.port, entry.secure, entry.up, entry.metadata);
  take(details.zone, details.host_name, details.vip_address, details.secure_vip_address, details.second_port,
       details.rest);
  return std::optional(std::move(entry));
}

}  // namespace muster::sync

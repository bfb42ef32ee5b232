#include "client/sync/etcd/messages.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "client/cpp/src/registry/names.hpp"
#include "proto/model/base64.hpp"

namespace muster::sync::etcd {
namespace {

using model::to_base64;
using nlohmann::json;

constexpr int unknown_code = 2;
constexpr std::string_view no_bound("\0", 1);

std::string bytes_at(const json& pair, const char* name) {
  auto bytes = model::from_base64(pair.value(name, ""));
  if (!bytes) throw std::invalid_argument("not Base64");
  return *std::move(bytes);
}

/// Returns the first key after all with this prefix. Empty if there is none.
std::string end_of(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

json fields_of(const KeyRange& range) {
  return {{"key", to_base64(range.begin)}, {"range_end", to_base64(range.end)}};
}

json condition_of(const Write& write) {
  json condition = {{"key", to_base64(write.key)}, {"result", "EQUAL"}};
  if (write.kind == Write::Kind::create) {
    condition["target"] = "CREATE";
    condition["create_revision"] = "0";
  } else {
    condition["target"] = "VALUE";  // false for a key that does not exist
    condition["value"] = to_base64(write.seen);
  }
  return condition;
}

json action_of(const Write& write, std::int64_t lease) {
  const std::string key = to_base64(write.key);
  json action;
  if (write.kind == Write::Kind::remove) {
    action["request_delete_range"]["key"] = key;
  } else {
    action["request_put"] = {{"key", key}, {"value", to_base64(write.value)}, {"lease", std::to_string(lease)}};
  }
  return action;
}

/// The gateway writes 64-bit numbers as text, and leaves out zeros.
std::int64_t number_at(const json& object, const char* name) {
  return std::stoll(object.value(name, "0"));
}

Reply::Pair pair_of(const json& pair, bool deleted) {
  Reply::Pair read{.key = bytes_at(pair, "key"), .revision = number_at(pair, "mod_revision")};
  read.lease = number_at(pair, "lease");
  if (!deleted) read.value = bytes_at(pair, "value");
  return read;
}

Reply reply_of(const json& document) {
  Reply reply;
  // Streams wrap their results and errors.
  const json& failure = document.contains("error") && document["error"].is_object() ? document["error"] : document;
  if (failure.contains("message")) {
    reply.error = failure.value("message", "");
    reply.code = std::max(1, failure.value("code", failure.value("grpc_code", unknown_code)));
    return reply;
  }
  const json& result = document.contains("result") ? document["result"] : document;
  reply.revision = number_at(result.at("header"), "revision");
  reply.more = result.value("more", false);
  reply.canceled = result.value("canceled", false);
  reply.compacted = number_at(result, "compact_revision") != 0;
  reply.cancel_reason = result.value("cancel_reason", "");
  reply.token = result.value("token", "");
  reply.seconds_left = number_at(result, "TTL");
  reply.seconds_granted = number_at(result, "grantedTTL");
  if (result.contains("kvs")) {
    for (const json& pair : result["kvs"]) reply.pairs.push_back(pair_of(pair, /*deleted=*/false));
  }
  if (result.contains("events")) {
    for (const json& event : result["events"])
      reply.pairs.push_back(pair_of(event.at("kv"), event.value("type", "") == "DELETE"));
  }
  return reply;
}

}  // namespace

KeyRange range_of(const std::string& prefix) {
  const std::string end = end_of(prefix);
  return {prefix.empty() ? std::string(no_bound) : prefix, end.empty() ? std::string(no_bound) : end};
}

std::int64_t lease_id(std::string_view identity, std::chrono::seconds length) {
  const std::string text = "muster-sync " + std::to_string(length.count()) + " " + std::string(identity);
  const std::uint64_t number = std::stoull(registry::sha256(text).substr(0, 16), nullptr, 16);
  return static_cast<std::int64_t>(number >> 1U | 1U);
}

std::string login_request(const std::string& user, const std::string& password) {
  return json({{"name", user}, {"password", password}}).dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string range_request(const KeyRange& range, std::int64_t revision, int limit) {
  json request = fields_of(range);
  request["revision"] = std::to_string(revision);
  request["limit"] = std::to_string(limit);
  return request.dump();
}

std::string watch_request(const KeyRange& range, std::int64_t first_revision) {
  json request;
  request["create_request"] = fields_of(range);
  request["create_request"]["start_revision"] = std::to_string(first_revision);
  return request.dump();
}

std::string grant_request(std::int64_t lease, std::chrono::seconds length) {
  return json({{"ID", std::to_string(lease)}, {"TTL", std::to_string(length.count())}}).dump();
}

std::string lease_request(std::int64_t lease) {
  return json::object({{"ID", std::to_string(lease)}}).dump();
}

std::string write_request(std::span<const Write> writes, std::int64_t lease) {
  json request;
  // The nested transactions would be enough to write, but etcd 3.4 checks the user's permissions only at the top level.
  for (const Write& write : writes) {
    json alone;
    alone["request_txn"]["compare"].push_back(request["compare"].emplace_back(condition_of(write)));
    alone["request_txn"]["success"].push_back(request["success"].emplace_back(action_of(write, lease)));
    request["failure"].push_back(std::move(alone));
  }
  return request.dump();
}

std::string notes_request(std::span<const Record> notes) {
  json request;
  for (const Record& note : notes) {
    const auto kind = note.value.empty() ? Write::Kind::remove : Write::Kind::replace;
    request["success"].push_back(action_of({kind, note.key, note.value}, /*lease=*/0));
  }
  return request.dump();
}

std::string trial_request(const std::string& key) {
  json request;
  request["compare"].push_back({{"key", to_base64(key)}, {"target", "VERSION"}, {"result", "LESS"}, {"version", "0"}});
  request["success"].push_back(action_of({Write::Kind::create, key}, /*lease=*/0));
  return request.dump();
}

std::optional<Reply> read_reply(std::string_view text) {
  try {
    return reply_of(json::parse(text));
  } catch (const json::exception&) {
    return std::nullopt;
  } catch (const std::logic_error&) {  // a number, or Base64
    return std::nullopt;
  }
}

}  // namespace muster::sync::etcd

#include "proto/peer/watchers.hpp"

#include "proto/peer/cbor_reader.hpp"
#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/kind.hpp"

namespace muster::peer {
namespace {

constexpr std::size_t watchers_request_items = 4;
constexpr std::size_t watchers_response_items = 6;
constexpr std::size_t watcher_row_items = 7;
// The items about calls follow the others.
constexpr std::size_t calls_request_items = watchers_request_items + 1;
constexpr std::size_t calls_response_items = watchers_response_items + 4;
constexpr std::size_t call_items = 4;
/// Small enough that sums cannot overflow.
constexpr std::uint64_t watcher_count_max = std::uint64_t{1} << 32;

std::string read_watcher_text(CborReader& in, const char* field, std::size_t bytes_max = watcher_text_bytes_max) {
  const std::string_view text = in.bytes(field);
  if (text.size() > bytes_max) in.refuse(field, "is too long");
  return in.good() ? std::string(text) : std::string();
}

std::vector<Call> read_calls(CborReader& in) {
  std::vector<Call> out(in.flat_array("calls", call_items, calls_max));
  for (Call& call : out) {
    call.callee = read_watcher_text(in, "callee", call_name_bytes_max);
    call.evidence = in.choice("evidence", CallerEvidence::none);
    call.caller = read_watcher_text(in, "caller", call_name_bytes_max);
    call.address = read_watcher_text(in, "address");
  }
  return out;
}

void write_calls(CborWriter& out, const std::vector<Call>& calls) {
  out.array(calls.size() * call_items);
  for (const Call& call : calls) {
    out.bytes(call.callee);
    out.number(static_cast<std::uint64_t>(call.evidence));
    out.bytes(call.caller);
    out.bytes(call.address);
  }
}

WatchersRequest read_watchers_request(CborReader& in, std::size_t items) {
  WatchersRequest out;
  out.id = in.number("id");
  out.service = in.bytes("service");
  out.limit = in.number("limit", watcher_rows_max);
  if (items >= calls_request_items) out.calls = in.choice("calls", CallScope::unknown_names);
  return out;
}

WatchersResponse read_watchers_response(CborReader& in, std::size_t items) {
  WatchersResponse out;
  out.id = in.number("id");
  Watchers& watchers = out.watchers;
  watchers.total = in.number("total", watcher_count_max);
  watchers.truncated = in.boolean("truncated");
  watchers.rows.resize(in.flat_array("rows", watcher_row_items, watcher_rows_max));
  for (WatcherRow& row : watchers.rows) {
    row.identity = read_watcher_text(in, "identity");
    row.address = read_watcher_text(in, "address");
    row.client = read_watcher_text(in, "client");
    row.kind = in.choice("kind", WatchKind::poll);
    row.via = in.choice("via", WatchVia::all);
    row.count = in.number("count", watcher_count_max);
    row.since_ms = in.signed_number("since");
  }
  watchers.identities.resize(in.flat_array("identities", 2, watcher_identities_max));
  for (auto& [identity, count] : watchers.identities) {
    identity = read_watcher_text(in, "identity");
    count = in.number("count", watcher_count_max);
  }
  if (items < calls_response_items) return out;
  Calls calls;
  calls.incoming = read_calls(in);
  calls.outgoing = read_calls(in);
  calls.streams_of_all = in.number("streams_of_all", watcher_count_max);
  calls.truncated = in.boolean("truncated");
  watchers.calls = std::move(calls);
  return out;
}

}  // namespace

std::string encode_watchers(const WatchersRequest& request) {
  std::string bytes;
  CborWriter out(bytes);
  out.array(request.calls ? calls_request_items : watchers_request_items);
  out.number(watchers_request_kind);
  out.number(request.id);
  out.bytes(request.service);
  out.number(request.limit);
  if (request.calls) out.number(static_cast<std::uint64_t>(*request.calls));
  return bytes;
}

std::string encode_watchers(const WatchersResponse& response) {
  const Watchers& watchers = response.watchers;
  std::string bytes;
  CborWriter out(bytes);
  out.array(watchers.calls ? calls_response_items : watchers_response_items);
  out.number(watchers_response_kind);
  out.number(response.id);
  out.number(watchers.total);
  out.boolean(watchers.truncated);
  out.array(watchers.rows.size() * watcher_row_items);
  for (const WatcherRow& row : watchers.rows) {
    out.bytes(row.identity);
    out.bytes(row.address);
    out.bytes(row.client);
    out.number(static_cast<std::uint64_t>(row.kind));
    out.number(static_cast<std::uint64_t>(row.via));
    out.number(row.count);
    out.signed_number(row.since_ms);
  }
  out.array(watchers.identities.size() * 2);
  for (const auto& [identity, count] : watchers.identities) {
    out.bytes(identity);
    out.number(count);
  }
  if (!watchers.calls) return bytes;
  write_calls(out, watchers.calls->incoming);
  write_calls(out, watchers.calls->outgoing);
  out.number(watchers.calls->streams_of_all);
  out.boolean(watchers.calls->truncated);
  return bytes;
}

std::optional<WatchersMessage> decode_watchers(std::string_view bytes) {
  CborReader in(bytes);
  const std::size_t items = in.array("The message");
  std::optional<WatchersMessage> out;
  // Further items are fields of later versions.
  if (items >= watchers_request_items && in.read_if(watchers_request_kind))
    out = read_watchers_request(in, items);
  else if (items >= watchers_response_items && in.read_if(watchers_response_kind))
    out = read_watchers_response(in, items);
  if (!in.good()) out.reset();
  return out;
}

}  // namespace muster::peer

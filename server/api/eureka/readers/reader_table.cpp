#include "server/api/eureka/readers/reader_table.hpp"

#include <functional>
#include <string>

#include "proto/model/ascii.hpp"
#include "server/api/http/client_address.hpp"
#include "server/core/base/guesses.hpp"

namespace muster::api::eureka {

FoundReader ReaderTable::find(const Request& request, const ClientKind& kind, const ReaderRecord& unknown,
                              core::Now now) {
  if (!request.connection->eureka_reader) request.connection->eureka_reader = std::make_shared<ReaderConnection>();
  if (const auto carried = from_cookies(request.header("Cookie"), now))
    return {KnownBy::cookie, std::make_shared<ReaderRecord>(*carried)};

  forget_idle(now.monotonic);
  std::shared_ptr<ReaderSource>& source = sources_[key_of(request)];
  const KnownBy known_by = source ? KnownBy::source : KnownBy::nothing;
  if (!source) source = std::make_shared<ReaderSource>(ReaderSource{std::make_shared<ReaderRecord>(unknown)});
  FoundReader found{known_by, source->record, std::make_shared<ReaderRecord>(unknown)};

  if (kind.steeltoe) return found;  // .NET replaces its connections and cookies every two minutes

  ReaderConnection& connection = *request.connection->eureka_reader;
  if (kind.proxied || (connection.source && connection.source != source)) connection.is_of_proxy = true;
  if (connection.is_of_proxy || model::equal_ignoring_case(request.header("Connection"), "close")) return found;
  if (connection.source) return {KnownBy::connection, connection.record, found.new_record};

  found.has_neighbour = source.use_count() > 1 || !applies(core::Guess::same_source);
  if (found.has_neighbour) {
    // The neighbour keeps its record. The source goes on with a copy, for readers that connect for each request.
    found.record = source->record = std::make_shared<ReaderRecord>(*source->record);
    found.new_record->first_read = found.record->first_read;
    found.new_record->all_doubted_at = found.record->all_doubted_at;
  }
  connection.source = source;
  connection.record = found.has_neighbour ? found.new_record : found.record;
  return found;
}

ReaderRecord* ReaderTable::find_by_source(const Request& request) {
  const auto found = sources_.find(key_of(request));
  return found != sources_.end() ? found->second->record.get() : nullptr;
}

/// A client can fake these headers, but they grant no right. Netflix's client names its own address in
/// DiscoveryIdentity-Id.
std::uint64_t ReaderTable::key_of(const Request& request) const {
  std::string name = request.caller->address + ' ' + claimed_address(request);
  for (const std::string_view header : {"User-Agent", "Accept", "Accept-Encoding", "DiscoveryIdentity-Id"})
    name.append(" ").append(request.header(header));
  const std::uint64_t key = std::hash<std::string>{}(name);
  constexpr std::size_t source_bytes = sizeof(ReaderRecord) + 128;
  return sources_.size() < shares_.table_rows(sources_max, source_bytes) || sources_.contains(key) ? key : 0;
}

void ReaderTable::forget_idle(core::Monotonic now) {
  if (now < next_sweep_) return;
  next_sweep_ = now + std::chrono::minutes(10);
  erase_if(sources_, [now](const auto& item) {
    return item.second.use_count() == 1 && now - item.second->record->last_read > idle_max;
  });
}

}  // namespace muster::api::eureka

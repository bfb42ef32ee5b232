#include "server/api/dns/record_set.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <xxhash.h>

#include "proto/dns/records.hpp"
#include "server/api/dns/names.hpp"

namespace muster::api::dns {
namespace {

std::uint64_t place_of(std::string_view host, std::uint16_t port) {
  return XXH3_64bits_withSeed(host.data(), host.size(), port);
}

struct Candidate {
  std::string_view host;
  std::uint16_t port = 0;
  const Target* target = nullptr;
  std::uint64_t place = 0;
  std::uint32_t host_number = 0;
};

/// Ordered by host. Of instances that would give the same record, the heaviest stays.
std::vector<Candidate> candidates_of(std::span<const Target> targets, wire::Type type) {
  const bool srv = type == wire::Type::srv;
  std::vector<Candidate> out;
  const auto has_address = [](const Target& target) { return target.address.has_value(); };
  if (type == wire::Type::cname && std::ranges::any_of(targets, has_address)) return out;
  for (const Target& target : targets)
    if (srv ? target.port != 0 : type == (target.address ? wire::type_of(*target.address) : wire::Type::cname))
      out.push_back({target.address ? wire::bytes_of(*target.address) : target.host_name,
                     srv ? target.port : std::uint16_t{0}, &target});
  std::ranges::sort(
      out, {}, [](const Candidate& one) { return std::tuple(one.host, one.port, -std::int64_t{one.target->weight}); });
  const auto same = [](const Candidate& a, const Candidate& b) { return a.host == b.host && a.port == b.port; };
  out.erase(std::unique(out.begin(), out.end(), same), out.end());
  return out;
}

std::string record_of(const Target& target, wire::Type type, std::string_view zone, std::uint32_t ttl_s) {
  if (type != wire::Type::srv)
    return target.address ? wire::address_record(*target.address, ttl_s)
                          : wire::canonical_name_record(target.host_name, ttl_s);
  const std::string name =
      target.address ? name_of(*target.address).append(".").append(zone) : std::string(target.host_name);
  return wire::service_record(name, target.port, static_cast<std::uint16_t>(target.weight), ttl_s);
}

}  // namespace

RecordSet::RecordSet(std::span<const Target> targets, wire::Type type, std::string_view zone, std::uint32_t ttl_s)
    : type_(type) {
  const bool srv = type == wire::Type::srv;
  std::vector<Candidate> candidates = candidates_of(targets, type);
  std::string_view host;
  for (Candidate& one : candidates) {
    one.place = place_of(one.host, one.port);
    if (!srv) continue;
    if (std::exchange(host, one.host) != one.host)
      addresses_.push_back(one.target->address ? wire::address_record(*one.target->address, ttl_s) : "");
    one.host_number = static_cast<std::uint32_t>(addresses_.size() - 1);
  }
  std::ranges::sort(candidates, {}, &Candidate::place);
  rows_.reserve(candidates.size());
  for (const Candidate& one : candidates) {
    rows_.push_back({one.place, static_cast<std::uint32_t>(answers_.size()), one.host_number});
    wire::ResponseWriter::append_answer(answers_, record_of(*one.target, type, zone, ttl_s));
  }
}

std::size_t RecordSet::offset(std::size_t index) const {
  return index < rows_.size() ? rows_[index].at : answers_.size() + rows_[index - rows_.size()].at;
}

RecordSet::Window RecordSet::window(std::size_t room, const model::IpAddress& client) const {
  if (answers_.size() <= room) return {0, rows_.size()};
  const auto next = std::ranges::lower_bound(rows_, place_of(wire::bytes_of(client), 0), {}, &Row::place);
  const std::size_t begin = static_cast<std::size_t>(next - rows_.begin()) % rows_.size();
  std::size_t end = begin;
  while (offset(end + 1) - offset(begin) <= room) ++end;
  return {begin, end};
}

void RecordSet::write(wire::ResponseWriter& out, const model::IpAddress& client, std::size_t random) const {
  if (type_ == wire::Type::cname) {
    const std::size_t row = random % rows_.size();
    return offset(row + 1) - offset(row) <= out.room() ? write_answers(out, {row, row + 1}) : out.set_truncated();
  }
  const auto [begin, end] = window(out.room(), client);
  if (end - begin < rows_.size()) out.set_truncated();
  if (begin == end) return;
  const std::size_t answers_at = out.size();
  const std::size_t first = begin + random % (end - begin);
  write_answers(out, {first, end});
  write_answers(out, {begin, first});
  if (type_ == wire::Type::srv) write_addresses(out, {begin, end}, first, answers_at);
}

void RecordSet::write_answers(wire::ResponseWriter& out, Window window) const {
  const std::size_t at = offset(window.begin) % answers_.size(), size = offset(window.end) - offset(window.begin);
  const std::string_view all = answers_, to_the_end = all.substr(at, size);
  out.add_answers(to_the_end, window.end - window.begin);
  out.add_answers(all.substr(0, size - to_the_end.size()), 0);
}

/// Adds as many as fit, and the same ones whichever row is the `first` answer. Clients ask for the others, so the
/// response does not count as truncated.
void RecordSet::write_addresses(wire::ResponseWriter& out, Window window, std::size_t first,
                                std::size_t answers_at) const {
  constexpr std::size_t target_at = wire::ResponseWriter::owner_bytes + wire::service_target_at;
  std::vector<bool> written(addresses_.size());
  for (std::size_t index = window.begin; index < window.end; ++index) {
    const std::size_t host = rows_[index % rows_.size()].host;
    if (written[host] || addresses_[host].empty()) continue;
    const std::size_t wrapped = index < first ? offset(window.end) - offset(window.begin) : 0;
    const std::size_t record_at = answers_at + wrapped + offset(index) - offset(first);
    written[host] = out.add(wire::Section::additional, record_at + target_at, addresses_[host]);
  }
}

}  // namespace muster::api::dns

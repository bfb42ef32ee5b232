#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proto/dns/query.hpp"
#include "proto/model/ip_address.hpp"

// Each function returns a record in wire format, without its owner and without compression. So it fits into any
// response: see ResponseWriter::add(). Names are written as text, and is_host_name() must be true for them.
namespace muster::dns {

/// Where the target begins in the result of service_record().
inline constexpr std::size_t service_target_at = 16;

/// Whether the text is a name of valid length, whose labels have only letters, digits, '-' and '_'.
bool is_host_name(std::string_view text);

/// Type::a or Type::aaaa.
Type type_of(const model::IpAddress& address);
/// Its 4 or 16 bytes.
std::string_view bytes_of(const model::IpAddress& address);

std::string address_record(const model::IpAddress& address, std::uint32_t ttl_s);
std::string canonical_name_record(std::string_view target, std::uint32_t ttl_s);
std::string service_record(std::string_view target, std::uint16_t port, std::uint16_t weight, std::uint32_t ttl_s);
/// A node does not know its own name, so these two name the zone as its server, as the zones of RFC 6303 do.
std::string name_server_record(std::string_view zone, std::uint32_t ttl_s);
std::string authority_record(std::string_view zone, std::uint32_t negative_ttl_s);

}  // namespace muster::dns

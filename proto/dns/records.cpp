#include "proto/dns/records.hpp"

#include <algorithm>
#include <array>
#include <new>

#include "proto/dns/ldns.hpp"
#include "proto/model/ascii.hpp"

namespace muster::dns {
namespace {

constexpr std::size_t name_letters_max = 253;
constexpr std::size_t ipv4_at = 12;  ///< in model::IpAddress

/// The input is valid, so ldns fails only for lack of memory.
template <class T>
Owned<T> owned(T* made) {
  if (made == nullptr) throw std::bad_alloc();
  return Owned<T>(made);
}

Owned<ldns_rdf> name_field(std::string_view name) {
  return owned(ldns_dname_new_frm_str(std::string(name).c_str()));
}

Owned<ldns_rdf> short_field(std::uint16_t number) {
  return owned(ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, number));
}

Owned<ldns_rdf> long_field(std::uint32_t number) {
  return owned(ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, number));
}

template <class... Fields>
std::string encode_record(Type type, std::uint32_t ttl_s, Fields... fields) {
  const auto record = owned(ldns_rr_new());
  ldns_rr_set_type(record.get(), static_cast<ldns_rr_type>(type));
  ldns_rr_set_ttl(record.get(), ttl_s);
  if (!(ldns_rr_push_rdf(record.get(), fields.release()) && ...)) throw std::bad_alloc();
  const auto buffer = owned(ldns_buffer_new(plain_udp_bytes_max));
  if (ldns_rr2buffer_wire(buffer.get(), record.get(), LDNS_SECTION_ANSWER) != LDNS_STATUS_OK) throw std::bad_alloc();
  return {reinterpret_cast<const char*>(ldns_buffer_begin(buffer.get())), ldns_buffer_position(buffer.get())};
}

}  // namespace

bool is_host_name(std::string_view text) {
  std::size_t label = 0;
  for (const char c : text) {
    if (c == '.' ? label == 0 : !is_name_letter(model::lower(c)) || label == LDNS_MAX_LABELLEN) return false;
    label = c == '.' ? 0 : label + 1;
  }
  return label > 0 && text.size() <= name_letters_max;
}

Type type_of(const model::IpAddress& address) {
  constexpr std::array<std::uint8_t, ipv4_at> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  return std::equal(mapped.begin(), mapped.end(), address.bytes.begin()) ? Type::a : Type::aaaa;
}

std::string_view bytes_of(const model::IpAddress& address) {
  const std::string_view all(reinterpret_cast<const char*>(address.bytes.data()), address.bytes.size());
  return type_of(address) == Type::a ? all.substr(ipv4_at) : all;
}

std::string address_record(const model::IpAddress& address, std::uint32_t ttl_s) {
  const Type type = type_of(address);
  const std::string_view bytes = bytes_of(address);
  const ldns_rdf_type field = type == Type::a ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA;
  return encode_record(type, ttl_s, owned(ldns_rdf_new_frm_data(field, bytes.size(), bytes.data())));
}

std::string canonical_name_record(std::string_view target, std::uint32_t ttl_s) {
  return encode_record(Type::cname, ttl_s, name_field(target));
}

std::string service_record(std::string_view target, std::uint16_t port, std::uint16_t weight, std::uint32_t ttl_s) {
  constexpr std::uint16_t priority = 1;
  return encode_record(Type::srv, ttl_s, short_field(priority), short_field(weight), short_field(port),
                       name_field(target));
}

std::string name_server_record(std::string_view zone, std::uint32_t ttl_s) {
  return encode_record(Type::ns, ttl_s, name_field(zone));
}

std::string authority_record(std::string_view zone, std::uint32_t negative_ttl_s) {
  // Only servers that copy the zone would use these four, and there are none.
  constexpr std::uint32_t serial = 1, refresh_s = 3600, retry_s = 600, expire_s = 86'400;
  return encode_record(Type::soa, negative_ttl_s, name_field(zone), name_field("nobody.invalid"), long_field(serial),
                       long_field(refresh_s), long_field(retry_s), long_field(expire_s), long_field(negative_ttl_s));
}

}  // namespace muster::dns

#include "proto/dns/query.hpp"

#include <algorithm>

#include "proto/dns/ldns.hpp"
#include "proto/model/ascii.hpp"

// ldns_wire2pkt() would read any number of records, and allocate a list for each section. A query has one question and
// at most one record, so only these are read.
namespace muster::dns {
namespace {

constexpr std::size_t type_and_class_bytes = 4;

void write_name(const ldns_rdf& name, std::string& out) {
  const std::uint8_t* const labels = ldns_rdf_data(&name);
  const std::size_t size = ldns_rdf_size(&name);
  out.resize(std::max<std::size_t>(size, 2) - 2);
  for (std::size_t at = 1, next_label = std::size_t{labels[0]} + 1; at + 1 < size; ++at) {
    const char letter = model::lower(static_cast<char>(labels[at]));
    out[at - 1] = at == next_label ? '.' : is_name_letter(letter) || letter == '=' ? letter : '?';
    if (at == next_label) next_label += std::size_t{labels[at]} + 1;
  }
}

Code read_question(const std::uint8_t* wire, std::size_t& at, Query& out) {
  ldns_rdf* read = nullptr;
  if (LDNS_QDCOUNT(wire) != 1 || ldns_wire2dname(&read, wire, out.bytes.size(), &at) != LDNS_STATUS_OK)
    return Code::format_error;
  const Owned<ldns_rdf> name(read);
  if (!name || at + type_and_class_bytes > out.bytes.size()) return Code::format_error;
  // A pointer could only lead into the header or past the question, and the response changes both.
  const std::string_view spelled(reinterpret_cast<const char*>(ldns_rdf_data(read)), ldns_rdf_size(read));
  if (out.bytes.substr(header_bytes, at - header_bytes) != spelled) return Code::format_error;
  write_name(*name, out.name);
  out.type = static_cast<Type>(ldns_read_uint16(wire + at));
  const bool of_internet = ldns_read_uint16(wire + at + 2) == LDNS_RR_CLASS_IN;
  at += type_and_class_bytes;
  out.question = out.bytes.substr(header_bytes, at - header_bytes);
  return of_internet && out.type != Type::axfr && out.type != Type::ixfr ? Code::no_error : Code::refused;
}

/// Reads the record OPT of RFC 6891. Its options are ignored.
Code read_edns(const std::uint8_t* wire, std::size_t at, Query& out) {
  constexpr std::size_t fixed_bytes = 11, type_at = 1, size_at = 3, version_at = 6, flags_at = 7, length_at = 9;
  if (at + fixed_bytes > out.bytes.size()) return Code::format_error;
  const std::uint8_t* const record = wire + at;
  if (record[0] != 0 || ldns_read_uint16(record + type_at) != LDNS_RR_TYPE_OPT ||
      at + fixed_bytes + ldns_read_uint16(record + length_at) > out.bytes.size())
    return Code::format_error;
  out.edns = true;
  out.dnssec_ok = (ldns_read_uint16(record + flags_at) & dnssec_ok_flag) != 0;
  out.udp_bytes = std::clamp<std::size_t>(ldns_read_uint16(record + size_at), plain_udp_bytes_max, udp_bytes_max);
  return record[version_at] == 0 ? Code::no_error : Code::bad_version;
}

Code read_sections(const std::uint8_t* wire, Query& out) {
  std::size_t at = header_bytes;
  const Code of_question = read_question(wire, at, out);
  Code of_records = Code::no_error;
  if (out.bytes.size() > query_bytes_max || LDNS_ANCOUNT(wire) != 0 || LDNS_NSCOUNT(wire) != 0 ||
      LDNS_ARCOUNT(wire) > 1)
    of_records = Code::format_error;
  else if (LDNS_ARCOUNT(wire) == 1 && of_question != Code::format_error)
    of_records = read_edns(wire, at, out);
  if (LDNS_OPCODE_WIRE(wire) != LDNS_PACKET_QUERY) return Code::not_implemented;
  return of_question != Code::no_error ? of_question : of_records;
}

}  // namespace

bool read_query(std::string_view bytes, Query& out) {
  const auto* const wire = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (bytes.size() < header_bytes || LDNS_QR_WIRE(wire) != 0) return false;
  out.bytes = bytes;
  out.question = {};
  out.name.clear();
  out.edns = out.dnssec_ok = false;
  out.udp_bytes = plain_udp_bytes_max;
  out.problem = read_sections(wire, out);
  return true;
}

}  // namespace muster::dns

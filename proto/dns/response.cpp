#include "proto/dns/response.hpp"

#include "proto/dns/ldns.hpp"

namespace muster::dns {
namespace {

constexpr std::size_t pointer_mark = 0xc000, pointer_max = 0x3fff;
constexpr std::size_t edns_bytes = 11;
constexpr std::size_t reason_bytes = 6;  ///< without its text
constexpr std::size_t extended_error_option = 15;
constexpr unsigned header_code_bits = 4;  ///< EDNS has the higher ones

}  // namespace

ResponseWriter::ResponseWriter(const Query& query, std::span<char> out)
    : query_(query), out_(out), end_(out.size() - (query.edns ? edns_bytes : 0)) {
  append(query.bytes.substr(0, header_bytes + query.question.size()));
}

void ResponseWriter::append(std::string_view bytes) {
  bytes.copy(out_.data() + size_, bytes.size());
  size_ += bytes.size();
}

void ResponseWriter::append(std::size_t number) {
  ldns_write_uint16(out_.data() + size_, static_cast<std::uint16_t>(number));
  size_ += sizeof(std::uint16_t);
}

bool ResponseWriter::add(Section section, std::size_t owner_at, std::string_view record) {
  if (owner_bytes + record.size() > room() || owner_at > pointer_max) return false;
  append(pointer_mark | owner_at);
  append(record);
  ++counts_[static_cast<std::size_t>(section)];
  return true;
}

void ResponseWriter::add_answers(std::string_view records, std::size_t count) {
  append(records);
  counts_[static_cast<std::size_t>(Section::answer)] += count;
}

void ResponseWriter::append_answer(std::string& records, std::string_view record) {
  records.append({static_cast<char>(pointer_mark >> 8), static_cast<char>(header_bytes)}).append(record);
}

void ResponseWriter::append_edns(Code code, const std::optional<Reason>& reason) {
  const bool has_reason = reason && reason_bytes <= room();
  const std::string_view text = has_reason && reason_bytes + reason->text.size() <= room() ? reason->text : "";
  out_[size_++] = 0;  // the root as the owner
  append(LDNS_RR_TYPE_OPT);
  append(offered_udp_bytes);
  append(static_cast<std::size_t>(code) >> header_code_bits << 8);  // and version 0
  append(query_.dnssec_ok ? dnssec_ok_flag : 0U);
  append(has_reason ? reason_bytes + text.size() : 0);
  ++counts_[static_cast<std::size_t>(Section::additional)];
  if (!has_reason) return;
  append(extended_error_option);
  append(sizeof reason->kind + text.size());
  append(reason->kind);
  append(text);
}

std::size_t ResponseWriter::finish(Code code, const std::optional<Reason>& reason) {
  if (query_.edns) append_edns(code, reason);
  auto* const wire = reinterpret_cast<std::uint8_t*>(out_.data());
  const bool authoritative = code == Code::no_error || code == Code::no_such_name;
  wire[2] = static_cast<std::uint8_t>((wire[2] & (LDNS_OPCODE_MASK | LDNS_RD_MASK)) | LDNS_QR_MASK |
                                      (authoritative ? LDNS_AA_MASK : 0) | (truncated_ ? LDNS_TC_MASK : 0));
  wire[3] = static_cast<std::uint8_t>((wire[3] & LDNS_CD_MASK) | (static_cast<unsigned>(code) & LDNS_RCODE_MASK));
  ldns_write_uint16(wire + LDNS_QDCOUNT_OFF, query_.question.empty() ? 0 : 1);
  for (std::size_t section = 0; section < counts_.size(); ++section)
    ldns_write_uint16(wire + LDNS_ANCOUNT_OFF + 2 * section, static_cast<std::uint16_t>(counts_[section]));
  return size_;
}

}  // namespace muster::dns

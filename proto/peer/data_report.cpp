#include "proto/peer/data_report.hpp"

#include <cstddef>

#include "proto/peer/cbor_reader.hpp"
#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/kind.hpp"

namespace muster::peer {
namespace {

constexpr std::size_t data_report_items = 4;

}  // namespace

std::string encode_data_report(const DataReport& report) {
  std::string bytes;
  CborWriter out(bytes);
  out.array(data_report_items);
  out.number(data_report_kind);
  out.boolean(report.has_data);
  out.boolean(report.has_evidence);
  out.boolean(report.misses_peer);
  return bytes;
}

std::optional<DataReport> decode_data_report(std::string_view bytes) {
  CborReader in(bytes);
  // Further items are fields of later versions.
  if (in.array("The message") < data_report_items || !in.read_if(data_report_kind)) return std::nullopt;
  DataReport out;
  out.has_data = in.boolean("has_data");
  out.has_evidence = in.boolean("has_evidence");
  out.misses_peer = in.boolean("misses_peer");
  return in.good() ? std::optional(out) : std::nullopt;
}

}  // namespace muster::peer

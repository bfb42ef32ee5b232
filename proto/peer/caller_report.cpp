#include "proto/peer/caller_report.hpp"

#include <cstddef>

#include "proto/peer/cbor_reader.hpp"
#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/kind.hpp"

namespace muster::peer {
namespace {

constexpr std::size_t caller_report_items = 3;
constexpr std::size_t service_report_items = 3;
constexpr std::size_t version_calls_items = 3;

}  // namespace

std::string encode_caller_report(const model::CallerReport& report) {
  std::string bytes;
  CborWriter out(bytes);
  out.array(caller_report_items);
  out.number(caller_report_kind);
  out.bytes(report.caller);
  out.array(report.services.size() * service_report_items);
  for (const model::ServiceReport& service : report.services) {
    out.bytes(service.service);
    out.array(service.ejected.size());
    for (const std::string& id : service.ejected) out.bytes(id);
    out.array(service.calls.size() * version_calls_items);
    for (const auto& [version, counts] : service.calls) {
      out.bytes(version);
      out.number(counts.calls);
      out.number(counts.failures);
    }
  }
  return bytes;
}

std::optional<model::CallerReport> decode_caller_report(std::string_view bytes) {
  CborReader in(bytes);
  // Further items are fields of later versions.
  if (in.array("The message") < caller_report_items || !in.read_if(caller_report_kind)) return std::nullopt;
  model::CallerReport out;
  out.caller = in.bytes("caller");
  out.services.resize(in.flat_array("services", service_report_items, model::report_services_max));
  for (model::ServiceReport& service : out.services) {
    service.service = in.bytes("service");
    service.ejected.resize(in.flat_array("ejected", 1, model::report_ejected_max));
    for (std::string& id : service.ejected) id = in.bytes("id");
    service.calls.resize(in.flat_array("calls", version_calls_items, model::split_versions_max + 1));
    for (auto& [version, counts] : service.calls) {
      version = in.bytes("version");
      counts.calls = in.number("calls", model::report_count_max);
      counts.failures = in.number("failures", counts.calls);
    }
  }
  return in.good() ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace muster::peer

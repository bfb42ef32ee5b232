#include "proto/peer/notices.hpp"

#include <algorithm>
#include <span>

#include "proto/peer/cbor_reader.hpp"
#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/kind.hpp"

namespace muster::peer {
namespace {

constexpr std::size_t notices_items = 4;  ///< without the instances that flap, the refusals and the outages
constexpr std::size_t fault_items = 3;
constexpr std::size_t retirement_items = 4;
constexpr std::size_t empty_service_items = 3;
constexpr std::size_t flapping_items = 8;
constexpr std::size_t refusal_items = 7;
constexpr std::size_t outage_items = 5;
/// Small enough that sums cannot overflow.
constexpr std::uint64_t notice_ms_max = std::uint64_t{1} << 53;

std::string read_notice_text(CborReader& in, const char* field) {
  return std::string(in.bytes(field).substr(0, notice_text_bytes_max));
}

void write_flapping_notices(CborWriter& out, std::span<const FlappingNotice> flapping) {
  out.array(flapping.size() * flapping_items);
  for (const FlappingNotice& one : flapping) {
    for (const std::string* text : {&one.service, &one.id, &one.version, &one.previous_version}) out.bytes(*text);
    out.number(one.failures);
    out.number(one.crashes);
    for (const std::int64_t age_ms : {one.first_age_ms, one.last_age_ms})
      out.number(static_cast<std::uint64_t>(std::max<std::int64_t>(age_ms, 0)));
  }
}

std::vector<FlappingNotice> read_flapping_notices(CborReader& in) {
  std::vector<FlappingNotice> out(in.flat_array("flapping", flapping_items, flapping_max));
  for (FlappingNotice& one : out) {
    for (std::string* text : {&one.service, &one.id, &one.version, &one.previous_version})
      *text = read_notice_text(in, "name");
    one.failures = in.number("failures", notice_ms_max);
    one.crashes = in.number("crashes", notice_ms_max);
    for (std::int64_t* age_ms : {&one.first_age_ms, &one.last_age_ms})
      *age_ms = static_cast<std::int64_t>(in.number("age", notice_ms_max));
  }
  return out;
}

void write_refusal_notices(CborWriter& out, std::span<const RefusalNotice> refusals) {
  out.array(refusals.size() * refusal_items);
  for (const RefusalNotice& one : refusals) {
    for (const std::string* text : {&one.service, &one.id, &one.address, &one.identity, &one.setting, &one.reason})
      out.bytes(*text);
    out.number(static_cast<std::uint64_t>(std::max<std::int64_t>(one.age_ms, 0)));
  }
}

std::vector<RefusalNotice> read_refusal_notices(CborReader& in) {
  std::vector<RefusalNotice> out(in.flat_array("refusals", refusal_items, refusals_max));
  for (RefusalNotice& one : out) {
    for (std::string* text : {&one.service, &one.id, &one.address, &one.identity, &one.setting, &one.reason})
      *text = read_notice_text(in, "text");
    one.age_ms = static_cast<std::int64_t>(in.number("age", notice_ms_max));
  }
  return out;
}

void write_outage_notices(CborWriter& out, std::span<const OutageNotice> outages) {
  out.array(outages.size() * outage_items);
  for (const OutageNotice& one : outages) {
    out.bytes(one.service);
    for (const std::int64_t age_ms : {one.age_ms, one.last_own_age_ms})
      out.number(static_cast<std::uint64_t>(std::max<std::int64_t>(age_ms, 0)));
    out.number(one.cause);
    out.number(one.has_worked ? 1U : 0U);
  }
}

std::vector<OutageNotice> read_outage_notices(CborReader& in) {
  std::vector<OutageNotice> out(in.flat_array("outages", outage_items, empty_services_max));
  for (OutageNotice& one : out) {
    one.service = read_notice_text(in, "name");
    for (std::int64_t* age_ms : {&one.age_ms, &one.last_own_age_ms})
      *age_ms = static_cast<std::int64_t>(in.number("age", notice_ms_max));
    one.cause = static_cast<std::uint8_t>(in.number("cause", UINT8_MAX));
    one.has_worked = in.number("has worked", 1) == 1;
  }
  return out;
}

}  // namespace

std::string encode_notices(const Notices& notices) {
  const auto faults = std::span(notices.faults).first(std::min(notices.faults.size(), faults_max));
  const auto retirements = std::span(notices.retirements).first(std::min(notices.retirements.size(), retirements_max));
  std::string bytes;
  CborWriter out(bytes);
  out.array(notices_items + 3);
  out.number(notices_kind);
  out.array(faults.size() * fault_items);
  for (const Fault& fault : faults)
    for (const std::string* text : {&fault.alert, &fault.summary, &fault.detail})
      out.bytes(std::string_view(*text).substr(0, notice_text_bytes_max));
  out.array(retirements.size() * retirement_items);
  for (const Retirement& retirement : retirements) {
    out.number(static_cast<std::uint64_t>(retirement.kind));
    out.bytes(retirement.name);
    out.number(static_cast<std::uint64_t>(std::max<std::int64_t>(retirement.stamp, 0)));
    out.number(static_cast<std::uint64_t>(std::max<std::int64_t>(retirement.age_ms, 0)));
  }
  const auto empty =
      std::span(notices.empty_services).first(std::min(notices.empty_services.size(), empty_services_max));
  out.array(empty.size() * empty_service_items);
  for (const EmptyService& service : empty) {
    out.bytes(service.name);
    out.number(static_cast<std::uint64_t>(std::max<std::int64_t>(service.age_ms, 0)));
    out.number(service.cancelled ? 1U : 0U);
  }
  write_flapping_notices(out, std::span(notices.flapping).first(std::min(notices.flapping.size(), flapping_max)));
  write_refusal_notices(out, std::span(notices.refusals).first(std::min(notices.refusals.size(), refusals_max)));
  write_outage_notices(out, std::span(notices.outages).first(std::min(notices.outages.size(), empty_services_max)));
  return bytes;
}

std::optional<Notices> decode_notices(std::string_view bytes) {
  CborReader in(bytes);
  // Further items are fields of later versions.
  const std::size_t items = in.array("The message");
  if (items < notices_items || !in.read_if(notices_kind)) return std::nullopt;
  Notices out;
  out.faults.resize(in.flat_array("faults", fault_items, faults_max));
  for (Fault& fault : out.faults) {
    fault.alert = read_notice_text(in, "alert");
    fault.summary = read_notice_text(in, "summary");
    fault.detail = read_notice_text(in, "detail");
  }
  out.retirements.resize(in.flat_array("retirements", retirement_items, retirements_max));
  for (Retirement& retirement : out.retirements) {
    retirement.kind = in.choice("kind", RetiredKind::node);
    retirement.name = read_notice_text(in, "name");
    retirement.stamp = static_cast<std::int64_t>(in.number("stamp", notice_ms_max));
    retirement.age_ms = static_cast<std::int64_t>(in.number("age", notice_ms_max));
  }
  out.empty_services.resize(in.flat_array("empty services", empty_service_items, empty_services_max));
  for (EmptyService& service : out.empty_services) {
    service.name = read_notice_text(in, "name");
    service.age_ms = static_cast<std::int64_t>(in.number("age", notice_ms_max));
    service.cancelled = in.number("cancelled", 1) == 1;
  }
  if (items > notices_items) out.flapping = read_flapping_notices(in);
  if (items > notices_items + 1) out.refusals = read_refusal_notices(in);
  if (items > notices_items + 2) out.outages = read_outage_notices(in);
  return in.good() ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace muster::peer

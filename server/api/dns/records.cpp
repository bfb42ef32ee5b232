#include "server/api/dns/records.hpp"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "server/api/lists/segments.hpp"

namespace muster::api::dns {
namespace {

using wire::Type;

/// A name with a CNAME has no other records (RFC 2181, section 10.1): a resolver that has cached it follows it for
/// every type. The names with underscores are never a CNAME, so they keep their SRV records.
bool is_answer_to(Type asked, Type type) {
  return asked == type || asked == Type::any || type == Type::cname;
}

using TargetParts = SegmentParts<std::vector<Target>>;

std::vector<Target> joined_targets(const TargetParts& parts) {
  std::vector<Target> out;
  for (const auto& part : parts) out.insert(out.end(), part->begin(), part->end());
  scale_weights(out);
  return out;
}

/// Keeps the targets of each segment, so that a change does not make it decode the whole service again.
struct ServiceRecords : Records {
  ServiceRecords(TargetParts found, const WantedRecords& wanted)
      : Records(joined_targets(found), wanted), parts(std::move(found)) {
    bytes += parts.bytes();
    for (const auto& part : parts) bytes += part->capacity() * sizeof(Target);
  }

  TargetParts parts;
};

}  // namespace

Records::Records(std::span<const Target> targets, const WantedRecords& wanted) : has_targets(!targets.empty()) {
  // ANY gets the first of these that has records, as RFC 8482 allows.
  for (const Type type : {Type::cname, Type::a, Type::aaaa, Type::srv}) {
    if (!is_answer_to(wanted.type, type) || (wanted.only_srv && type != Type::srv)) continue;
    RecordSet made(targets, type, wanted.zone, wanted.ttl_s);
    if (made.empty()) continue;
    bytes = made.bytes();
    set = std::move(made);
    return;
  }
}

Encoding records_encoding(const core::ServiceViewPtr& service, const std::string& tag, const WantedRecords& wanted) {
  // Resolvers ask for several types at once, and each query after a change would encode them again.
  constexpr std::int64_t small_service_max = 100;
  const auto encode = [=](const ListPtr& last) {
    TargetParts parts(service->segments, last ? &static_cast<const ServiceRecords&>(*last).parts : nullptr,
                      [&](const core::Segment& segment) { return targets_in(segment, tag); });
    return std::make_shared<const ServiceRecords>(std::move(parts), wanted);
  };
  return {.cost = loop_cost_max * static_cast<std::int64_t>(service->size) / small_service_max,
          .encode = encode,
          .priority = ListPriority::essential,
          .period_min = std::chrono::seconds(1)};
}

}  // namespace muster::api::dns

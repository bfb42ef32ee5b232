#include "proto/v1/read_check.hpp"

#include <algorithm>
#include <array>

namespace muster::v1 {
namespace {

using model::Check;
using model::CheckKind;

bool read_check_kind(Element value, CheckKind& out, Faults& faults) {
  const auto kind = model::parse_check_kind(trimmed_text(value).value_or(""));
  if (!kind || kind == CheckKind::ttl) return faults.wrong("check.kind", "tcp, http, https, grpc or none", value);
  out = *kind;
  return true;
}

template <class Number>
bool read_check_number(Element value, const std::string& field, std::uint64_t max, Number& out, Faults& faults) {
  std::uint64_t number = 0;
  if (!read_integer(value, field, 1, max, number, faults)) return false;
  out = static_cast<Number>(number);
  return true;
}

bool is_sendable(const std::string& field, const std::string& text, Faults& faults) {
  if (text.size() > Check::path_bytes_max)
    return faults.add(field, "is longer than " + std::to_string(Check::path_bytes_max) + " bytes");
  return model::is_request_text(text) ||
         faults.add(field, "may have only visible ASCII characters; write others with a percent sign, as in a URL");
}

}  // namespace

bool read_check(Element value, RequestedCheck& out, Faults& faults) {
  static constexpr std::array<std::string_view, 10> parts{"kind", "path",    "service", "interval_s", "timeout_s",
                                                          "port", "resolve", "last",    "warning",    "verify"};
  Check& check = out.check;
  std::string service;
  bool kind_given = false, timeout_given = false;
  const bool read = read_object(value, "check.", parts, faults, [&](std::size_t index, Element part) {
    const std::string_view name = parts[index];
    const std::string field = "check." + std::string(name);
    if (part.is_null() || name == "last" || name == "warning") return true;  // only responses have these two
    if (name == "kind") return kind_given = read_check_kind(part, check.kind, faults);
    if (name == "path") return read_text(part, field, check.path, faults) && is_sendable(field, check.path, faults);
    if (name == "service") return read_text(part, field, service, faults) && is_sendable(field, service, faults);
    if (name == "interval_s") return read_check_number(part, field, Check::interval_max_s, check.interval_s, faults);
    if (name == "timeout_s")
      return timeout_given = read_check_number(part, field, Check::timeout_max_s, check.timeout_s, faults);
    if (name == "port") return read_check_number(part, field, 65535, check.port, faults);
    if (name == "verify") return read_boolean(part, field, check.options.verifies, faults);
    return out.resolve_given = read_boolean(part, field, check.resolve, faults);
  });
  if (!read) return false;
  if (!kind_given) return faults.add("check.kind", "is missing; give tcp, http, https, grpc or none");
  const bool is_http = check.kind == CheckKind::http || check.kind == CheckKind::https;
  if (!is_http && !check.path.empty()) return faults.add("check.path", "is allowed only with the kinds http and https");
  if (check.kind != CheckKind::grpc && !service.empty())
    return faults.add("check.service", "is allowed only with the kind grpc");
  if (check.options.verifies && check.kind != CheckKind::https && check.kind != CheckKind::grpc)
    return faults.add("check.verify", "is allowed only with the kinds https and grpc");
  check.options.set_verification(check.options.verifies);
  if (!is_http) check.path = service;
  if (is_http && check.path.empty()) check.path = "/";
  if (is_http && !check.path.starts_with('/'))
    return faults.add("check.path", "must begin with /, since a check goes only to the address of the instance");
  if (!timeout_given) check.timeout_s = std::min(check.timeout_s, check.interval_s);
  return true;
}

bool add_check(RequestedCheck requested, bool address_given, bool host_name_given, model::Instance& instance,
               Faults& faults) {
  Check& check = requested.check;
  if (!requested.resolve_given) check.resolve = host_name_given && !address_given;
  if (check.resolve && (!host_name_given || !model::is_request_text(instance.host_name)))
    return faults.add("host_name", "must be a name of visible ASCII characters, since it is resolved for the check");
  if (check.kind != CheckKind::none && model::port_of(check, instance.port, instance.secure_port) == 0)
    return faults.add("port", "must be given, since the check connects to it; or give check.port");
  const model::Port checked_port{model::port_of(check, instance.port, instance.secure_port), true};
  if (check.options.verifies && check.kind == CheckKind::grpc && instance.secure_port != checked_port)
    return faults.add("check.verify", "needs TLS, which a gRPC check uses only at the secure_port");
  instance.checks = {check};
  return true;
}

}  // namespace muster::v1

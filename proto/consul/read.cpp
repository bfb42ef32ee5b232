#include "proto/consul/read.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <utility>

#include "proto/consul/scalars.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/sorting.hpp"
#include "proto/v1/parse.hpp"

namespace muster::consul {
namespace {

using model::Check;
using model::CheckKind;
using v1::Element;

constexpr std::uint32_t usual_timeout_s = 10, remove_after_min_s = 60;
constexpr std::array<std::string_view, 9> other_kinds{
    "args", "scriptargs", "script", "dockercontainerid", "aliasnode", "aliasservice", "udp", "h2ping", "osservice"};
/// Clients may send these without a check.
constexpr std::array<std::string_view, 4> harmless_fields{"enabletagoverride", "locality", "tlsskipverify", "token"};
constexpr std::array<std::string_view, 4> framing_headers{"connection", "content-length", "transfer-encoding",
                                                          "upgrade"};

/// Libraries send the fields that a program has not set with the zero of their type.
bool is_unset(Element value) {
  if (simdjson::dom::object members; !value.get(members))
    return std::all_of(members.begin(), members.end(), [](const auto& member) { return is_unset(member.value); });
  const std::string text = simdjson::minify(value);
  return text == "null" || text == "\"\"" || text == "false" || text == "0" || text == "[]";
}

class BodyReader {
 public:
  /// Calls `read(root)` unless the body is no JSON.
  template <class Read>
  std::optional<model::FieldError> run(std::string_view body, int depth_max, Read read) {
    v1::Document document;
    if (auto error = document.parse(body, depth_max)) return error;
    return read(document.root()) ? std::nullopt : std::optional(faults_.take());
  }

  bool service(Element value, Service& out);
  /// Leaves the kind `none` if the check is empty.
  bool check(Element value, Check& out, std::string& service_id);
  bool update(Element value, Check& out);
  bool fail(std::string field, std::string message) { return faults_.add(std::move(field), std::move(message)); }

 private:
  /// Calls `read(name, value)` for each member that is not null. `field_` has its name as it was sent.
  template <class Read>
  bool fields(Element value, Read read) {
    simdjson::dom::object members;
    if (value.get(members)) return faults_.wrong(field_, "an object", value);
    for (const auto member : members) {
      field_ = member.key;
      std::string name = model::to_lower(member.key);
      std::erase(name, '_');
      if (!member.value.is_null() && !read(name, member.value)) return false;
    }
    return true;
  }
  /// Calls `read(value)` for each item.
  template <class Read>
  bool items(Element value, Read read) {
    simdjson::dom::array all;
    if (value.get(all)) return faults_.wrong(field_, "an array", value);
    for (const Element item : all)
      if (!item.is_null() && !read(item)) return false;
    return true;
  }
  template <class Number>
  bool number(Element value, std::uint64_t max, Number& out) {
    std::uint64_t read = 0;
    if (!v1::read_integer(value, field_, 0, max, read, faults_)) return false;
    out = static_cast<Number>(read);
    return true;
  }

  bool text(Element value, std::string& out) { return v1::read_text(value, field_, out, faults_); }
  bool refuse_if_set(Element value, const char* why) { return is_unset(value) || fail(field_, why); }
  bool ignore(const std::string& name, Element value) {
    if (!is_unset(value) && std::ranges::count(harmless_fields, name) == 0) unknown_field_ = field_;
    return true;
  }
  bool seconds(Element value, std::uint32_t max, std::uint32_t& out);
  bool state(Element value, Check& out);
  bool target(Element value, CheckKind kind, Check& out);
  bool method(Element value, Check& out);
  bool headers(Element value, Check& out);
  bool weights(Element value, Weights& out);
  bool meta(Element value, model::Metadata& out);
  bool tagged_addresses(Element value, std::vector<TaggedAddress>& out);
  bool check_of_service(Element value, Service& out);

  v1::Faults faults_;
  std::string field_{v1::whole_body};
  std::string unknown_field_;
};

/// Rounds up. A number counts nanoseconds.
bool BodyReader::seconds(Element value, std::uint32_t max, std::uint32_t& out) {
  if (is_unset(value)) return true;
  const auto span = parse_duration(value.is_number() ? simdjson::minify(value) + "ns"
                                                     : std::string(v1::trimmed_text(value).value_or("")));
  if (!span) return faults_.wrong(field_, "a duration, such as \"10s\"", value);
  out = static_cast<std::uint32_t>(std::min<std::int64_t>(std::chrono::ceil<std::chrono::seconds>(*span).count(), max));
  return true;
}

bool BodyReader::state(Element value, Check& out) {
  const auto parsed = parse_state(v1::trimmed_text(value).value_or(""));
  out.state = parsed.value_or(out.state);
  return parsed || faults_.wrong(field_, "passing, warning or critical", value);
}

/// Reads a URL for HTTP, HOST:PORT for TCP, and HOST:PORT[/SERVICE] for gRPC.
bool BodyReader::target(Element value, CheckKind kind, Check& out) {
  if (is_unset(value)) return true;
  if (out.kind != CheckKind::none) return fail(field_, "cannot be combined with another kind of check");
  std::string_view rest = v1::trimmed_text(value).value_or("");
  if (kind == CheckKind::http) {
    const std::string scheme = model::to_lower(rest.substr(0, rest.find("://")));
    if (scheme.size() == rest.size() || (scheme != "http" && scheme != "https"))
      return faults_.wrong(field_, "a URL with http:// or https://", value);
    rest = rest.substr(0, rest.find('#')).substr(scheme.size() + 3);
    if (scheme == "https") kind = CheckKind::https;
    out.port = kind == CheckKind::https ? 443 : 80;
  }
  std::string_view host = rest.substr(0, rest.find_first_of("/?"));
  rest.remove_prefix(host.size());
  if (host.find('@') != std::string_view::npos) return fail(field_, "must not have a password; send it in Header");
  if (const std::size_t colon = host.rfind(':'); colon != std::string_view::npos && !host.ends_with(']')) {
    const auto [end, error] = std::from_chars(host.data() + colon + 1, host.data() + host.size(), out.port);
    if (error != std::errc() || end != host.data() + host.size()) out.port = 0;
    host = host.substr(0, colon);
  }
  if (out.port == 0) return faults_.wrong(field_, "an address with a port from 1 to 65535", value);
  out.kind = kind;
  out.host = host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
  if (rest.starts_with('/')) rest.remove_prefix(1);
  if (kind != CheckKind::tcp) out.path.assign(kind == CheckKind::grpc ? "" : "/").append(rest);
  return (model::is_request_text(out.host) && model::is_request_text(out.path) &&
          out.host.size() + out.path.size() <= Check::path_bytes_max) ||
         fail(field_, "may have at most " + std::to_string(Check::path_bytes_max) + " visible ASCII characters");
}

bool BodyReader::method(Element value, Check& out) {
  if (!text(value, out.method)) return false;
  if (out.method == "GET") out.method.clear();
  return out.method.empty() || out.method == "HEAD" || faults_.wrong(field_, "GET or HEAD", value);
}

bool BodyReader::headers(Element value, Check& out) {
  const bool read = fields(value, [&](const std::string&, Element values) {
    if (std::ranges::count(framing_headers, model::to_lower(field_)) > 0) return true;
    return items(values, [&](Element item) {
      std::string one;
      return text(item, one) && (model::is_header_line(out.headers.emplace_back(field_ + ": " + one)) ||
                                 fail("Header", "may have only ASCII names and values without control characters"));
    });
  });
  model::stable_sort(out.headers, {}, [](std::string_view line) { return line.substr(0, line.find(':')); });
  return read;
}

bool BodyReader::check(Element value, Check& out, std::string& service_id) {
  std::uint32_t ttl_s = 0;
  out.interval_s = out.timeout_s = 0;
  out.state = model::CheckState::failing;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "id" || name == "checkid") return is_unset(part) || text(part, out.id);
    if (name == "name") return text(part, out.name);
    if (name == "notes") return text(part, out.description);
    if (name == "serviceid") return text(part, service_id);
    if (name == "status") return is_unset(part) || state(part, out);
    if (name == "http") return target(part, CheckKind::http, out);
    if (name == "tcp") return target(part, CheckKind::tcp, out);
    if (name == "grpc") return target(part, CheckKind::grpc, out);
    if (name == "grpcusetls") return v1::read_boolean(part, field_, out.tls, faults_);
    if (name == "method") return method(part, out);
    if (name == "header") return headers(part, out);
    if (name == "body") return refuse_if_set(part, "is not supported: a check sends no body");
    if (name == "ttl") return seconds(part, Check::span_max_s, ttl_s);
    if (name == "interval") return seconds(part, Check::interval_max_s, out.interval_s);
    if (name == "timeout") return seconds(part, Check::timeout_max_s, out.timeout_s);
    if (name == "deregistercriticalserviceafter") return seconds(part, Check::span_max_s, out.remove_after_s);
    if (std::ranges::count(other_kinds, name) == 0) return ignore(name, part);
    return refuse_if_set(part, "is not supported: use a TTL, HTTP, TCP or gRPC check");
  });
  if (!read) return false;
  if (ttl_s > 0 && out.interval_s > 0) return fail("TTL", "cannot be combined with Interval");
  if (out.kind != CheckKind::none && out.interval_s == 0) return fail("Interval", "is missing");
  if (out.kind == CheckKind::none && out.interval_s > 0) return fail("Interval", "needs HTTP, TCP or GRPC");
  if (out.timeout_s == 0) out.timeout_s = usual_timeout_s;
  if (out.remove_after_s > 0) out.remove_after_s = std::max(out.remove_after_s, remove_after_min_s);
  if (ttl_s > 0) {
    out.kind = CheckKind::ttl;
    out.interval_s = ttl_s;
  } else {
    out.starts_passed = std::exchange(out.state, model::CheckState::passing) != model::CheckState::failing;
  }
  return true;
}

bool BodyReader::update(Element value, Check& out) {
  bool has_state = false;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "status") return has_state = state(part, out);
    return name != "output" || text(part, out.note);
  });
  return read && (has_state || fail("Status", "is missing"));
}

bool BodyReader::weights(Element value, Weights& out) {
  if (is_unset(value)) return true;
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "passing") return number(part, Weights::max, out.passing);
    return name != "warning" || number(part, Weights::max, out.warning);
  });
  return read && (out.passing > 0 || fail("Weights.Passing", "must be at least 1"));
}

/// Orders the entries, so that equal maps give equal payloads.
bool BodyReader::meta(Element value, model::Metadata& out) {
  const bool read =
      fields(value, [&](const std::string&, Element part) { return text(part, out.emplace_back(field_, "").second); });
  model::stable_sort(out, {}, &model::Metadata::value_type::first);
  const auto same_key = [](const auto& a, const auto& b) { return a.first == b.first; };
  out.erase(std::unique(out.begin(), out.end(), same_key), out.end());
  return read;
}

bool BodyReader::tagged_addresses(Element value, std::vector<TaggedAddress>& out) {
  const bool read = fields(value, [&](const std::string&, Element one) {
    TaggedAddress& added = out.emplace_back(TaggedAddress{field_});
    return fields(one, [&](const std::string& name, Element part) {
      if (name == "address") return text(part, added.address);
      return name != "port" || number(part, std::numeric_limits<std::uint16_t>::max(), added.port);
    });
  });
  model::stable_sort(out, {}, &TaggedAddress::tag);
  return read;
}

bool BodyReader::check_of_service(Element value, Service& out) {
  Check one;
  std::string ignored;
  if (!check(value, one, ignored)) return false;
  if (one.kind != CheckKind::none) out.checks.push_back(std::move(one));
  return true;
}

bool BodyReader::service(Element value, Service& out) {
  constexpr const char* no_mesh = "is not supported: muster has no service mesh";
  const bool read = fields(value, [&](const std::string& name, Element part) {
    if (name == "name") return text(part, out.name);
    if (name == "id") return text(part, out.id);
    if (name == "address") return text(part, out.address);
    if (name == "port") return number(part, std::numeric_limits<std::uint16_t>::max(), out.port);
    if (name == "tags") return items(part, [&](Element tag) { return text(tag, out.tags.emplace_back()); });
    if (name == "taggedaddresses") return tagged_addresses(part, out.tagged_addresses);
    if (name == "meta") return meta(part, out.meta);
    if (name == "weights") return weights(part, out.weights);
    if (name == "checks") return items(part, [&](Element one) { return check_of_service(one, out); });
    if (name == "check") {
      const std::size_t before = out.checks.size();  // it comes first, wherever it stands
      if (!check_of_service(part, out)) return false;
      std::rotate(out.checks.begin(), out.checks.begin() + static_cast<std::ptrdiff_t>(before), out.checks.end());
      return true;
    }
    if (name == "kind" || name == "proxy") return refuse_if_set(part, no_mesh);
    if (name == "connect")
      return fields(part, [&](const std::string& inner, Element member) {
        return inner == "sidecarservice" ? fail(field_, no_mesh) : refuse_if_set(member, no_mesh);
      });
    if (name == "ports" || name == "socketpath") return refuse_if_set(part, "is not supported: give Address and Port");
    if (name == "namespace" || name == "partition")
      return v1::trimmed_text(part) == "default" || refuse_if_set(part, "is not supported");
    return ignore(name, part);
  });
  // Later versions of Consul may add fields. But with a misspelt check, the instance would be UP for ever.
  if (read && out.checks.empty() && !unknown_field_.empty())
    return fail(unknown_field_, "is an unknown field, and the service has no check");
  return read && (!out.name.empty() || fail("Name", "is missing"));
}

}  // namespace

std::optional<model::FieldError> read_service(std::string_view body, int depth_max, Service& out) {
  BodyReader reader;
  if (auto error = reader.run(body, depth_max, [&](Element root) { return reader.service(root, out); })) return error;
  if (out.id.empty()) out.id = out.name;
  std::size_t number = 0;
  for (Check& check : out.checks) {
    const std::string suffix = out.checks.size() > 1 ? ":" + std::to_string(++number) : "";
    if (check.id.empty()) check.id = "service:" + out.id + suffix;
    if (check.name.empty()) check.name = "Service '" + out.name + "' check";
  }
  return std::nullopt;
}

std::optional<model::FieldError> read_added_check(std::string_view body, int depth_max, AddedCheck& out) {
  BodyReader reader;
  return reader.run(body, depth_max, [&](Element root) {
    if (!reader.check(root, out.check, out.service_id)) return false;
    if (out.check.name.empty()) return reader.fail("Name", "is missing");
    if (out.check.id.empty()) out.check.id = out.check.name;
    if (out.check.kind == CheckKind::none) return reader.fail("TTL", "is missing; or give HTTP, TCP or GRPC");
    return !out.service_id.empty() || reader.fail("ServiceID", "is missing: muster has no checks of nodes");
  });
}

std::optional<model::FieldError> read_check_update(std::string_view body, int depth_max, Check& out) {
  BodyReader reader;
  return reader.run(body, depth_max, [&](Element root) { return reader.update(root, out); });
}

}  // namespace muster::consul

#include "proto/consul/read_check.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include "proto/consul/scalars.hpp"
#include "proto/model/base64.hpp"
#include "proto/model/hex.hpp"
#include "proto/model/percent.hpp"
#include "proto/model/sorting.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::consul {
namespace {

using model::Check;
using model::CheckKind;
using model::CheckOptions;
using Span = std::chrono::milliseconds;

// These three are Consul's.
constexpr Span usual_timeout{10'000}, run_interval_min{1'000}, remove_after_min{60'000};
constexpr Span span_max = std::chrono::seconds(Check::span_max_s);
constexpr std::array<std::string_view, 9> other_kinds{
    "args", "scriptargs", "script", "dockercontainerid", "aliasnode", "aliasservice", "udp", "h2ping", "osservice"};
constexpr const char* unsupported_kind = "is not supported: use a TTL, HTTP, TCP or gRPC check";
constexpr std::array<std::string_view, 4> framing_headers{"connection", "content-length", "transfer-encoding",
                                                          "upgrade"};

std::uint32_t whole_seconds(Span span, std::uint32_t max) {
  return static_cast<std::uint32_t>(std::min<std::int64_t>(std::chrono::ceil<std::chrono::seconds>(span).count(), max));
}

/// Returns 0 if the seconds say the same.
std::uint32_t exact_ms(Span span, std::uint32_t seconds) {
  const bool differs = span != std::chrono::seconds(seconds) && span.count() <= CheckOptions::interval_max_ms;
  return differs ? static_cast<std::uint32_t>(span.count()) : 0;
}

std::string basic_authorization(const std::string& user_info) {
  const std::string pair = model::percent_decode(user_info).value_or(user_info) + (user_info.contains(':') ? "" : ":");
  return "Authorization: Basic " + model::to_base64(pair);
}

/// Escapes spaces and the bytes beyond ASCII, as Go does in a path.
std::string sendable_path(std::string_view path) {
  std::string out;
  for (const char c : path) {
    if (const auto byte = static_cast<std::uint8_t>(c); byte == ' ' || byte >= 0x80)
      model::append_hex(out += '%', byte, 2);
    else
      out += c;
  }
  return out;
}

class CheckReader {
 public:
  CheckReader(FieldReader& in, Check& out) : in_(in), out_(out) {}

  bool field(const std::string& name, Element value);
  /// Call it after the last field.
  bool finish();

 private:
  bool span(Element value, Span max, std::string_view max_in_words, Span& out);
  bool target(Element value, CheckKind kind);
  bool method(Element value);
  bool headers(Element value);
  void finish_run();

  FieldReader& in_;
  Check& out_;
  Span ttl_{0}, interval_{0}, timeout_{0}, remove_after_{0};
  std::string user_info_;
  bool tcp_uses_tls_ = false;
  bool skips_verification_ = false;
};

/// A number counts nanoseconds.
bool CheckReader::span(Element value, Span max, std::string_view max_in_words, Span& out) {
  if (is_unset(value)) return true;
  const auto given = parse_duration(value.is_number() ? simdjson::minify(value) + "ns"
                                                      : std::string(v1::trimmed_text(value).value_or("")));
  if (!given) return in_.wrong("a duration, such as \"10s\"", value);
  // Its author has meant another unit.
  if (given->count() > 0 && *given < Span(1)) {
    out = std::chrono::seconds(1);
    return in_.warn(in_.field(),
                    "is below a millisecond, and is taken for 1s: a number without a unit counts nanoseconds");
  }
  out = std::min(std::chrono::ceil<Span>(*given), max);
  return *given <= max || in_.warn(in_.field(), std::string("is shortened to ").append(max_in_words));
}

/// Reads a URL for HTTP, HOST:PORT for TCP, and HOST:PORT[/SERVICE] for gRPC.
bool CheckReader::target(Element value, CheckKind kind) {
  if (is_unset(value)) return true;
  const std::string& name = in_.field();
  if (out_.kind != CheckKind::none) return in_.fail(name, "cannot be combined with another kind of check");
  const auto url = model::split_url(v1::trimmed_text(value).value_or(""));
  if (url && kind == CheckKind::http && !url->is_http())
    return in_.fail(name, "must be a URL with http:// or https://");
  if (!url || url->port == 0) return in_.fail(name, "must be an address with a port from 1 to 65535");
  if (kind != CheckKind::http && !(url->scheme.empty() && url->user_info.empty()))
    return in_.fail(name, "must be HOST:PORT, without a scheme or a password");
  out_.kind = url->scheme == "https" ? CheckKind::https : kind;
  out_.host = url->host;
  out_.port = url->port;
  user_info_ = url->user_info;
  if (kind != CheckKind::tcp)
    out_.path.assign(kind == CheckKind::grpc ? "" : "/").append(url->rest.substr(url->rest.starts_with('/') ? 1 : 0));
  if (kind == CheckKind::http) out_.path = sendable_path(out_.path);
  return (model::is_request_text(out_.host) && model::is_request_text(out_.path) &&
          out_.host.size() + out_.path.size() <= Check::path_bytes_max) ||
         in_.fail(name, "may have at most " + std::to_string(Check::path_bytes_max) + " visible ASCII characters");
}

bool CheckReader::method(Element value) {
  if (!in_.text(value, out_.method)) return false;
  if (out_.method == "GET") out_.method.clear();
  return out_.method.empty() || out_.method == "HEAD" || in_.wrong("GET or HEAD", value);
}

bool CheckReader::headers(Element value) {
  const auto refuse = [this] {
    return in_.fail("Header", "must map ASCII names to arrays of ASCII texts without control characters");
  };
  if (!value.is_object()) return is_unset(value) || refuse();
  return in_.fields(value, [&](const std::string&, Element values) {
    if (std::ranges::count(framing_headers, model::to_lower(in_.field())) > 0)
      return in_.warn(in_.field(), "is ignored: the nodes decide on this header");
    if (!values.is_array()) return refuse();
    return in_.items(values, [&](Element item) {
      std::string one;
      if (!item.is_string() || !in_.text(item, one)) return refuse();
      return model::is_header_line(out_.headers.emplace_back(in_.field() + ": " + one)) || refuse();
    });
  });
}

bool CheckReader::field(const std::string& name, Element value) {
  CheckOptions& options = out_.options;
  if (name == "id" || name == "checkid") return is_unset(value) || in_.text(value, out_.id);
  if (name == "name") return in_.text(value, out_.name);
  if (name == "notes") return in_.text(value, out_.description);
  if (name == "status") return is_unset(value) || read_state(in_, value, out_.state);
  if (name == "http") return target(value, CheckKind::http);
  if (name == "tcp") return target(value, CheckKind::tcp);
  if (name == "grpc") return target(value, CheckKind::grpc);
  if (name == "grpcusetls") return in_.boolean(value, out_.tls);
  if (name == "tcpusetls") return in_.boolean_or_warn(value, tcp_uses_tls_);
  if (name == "tlsservername") return in_.text_or_warn(value, options.server_name);
  if (name == "method") return method(value);
  if (name == "header") return headers(value);
  if (name == "body") return in_.text_or_warn(value, options.body);
  if (name == "disableredirects") return in_.boolean_or_warn(value, options.no_redirects);
  if (name == "ttl") return span(value, span_max, "a year", ttl_);
  if (name == "interval") return span(value, Span(CheckOptions::interval_max_ms), "30 days", interval_);
  if (name == "timeout") return span(value, Span(CheckOptions::timeout_max_ms), "5 minutes", timeout_);
  if (name == "deregistercriticalserviceafter") return span(value, span_max, "a year", remove_after_);
  if (name == "successbeforepassing") return in_.count_or_warn(value, options.passes_to_recover);
  if (name == "failuresbeforewarning") return in_.count_or_warn(value, options.failures_to_warn);
  if (name == "failuresbeforecritical") return in_.count_or_warn(value, options.failures_to_fail);
  if (name == "outputmaxsize") return in_.warn_if_set(value, "is ignored: a note keeps 256 bytes, and a response none");
  if (name == "tlsskipverify") return in_.boolean_or_warn(value, skips_verification_);
  // These two belong to kinds that are refused.
  if (name == "h2pingusetls" || name == "shell") return true;
  if ((name == "namespace" || name == "partition") && v1::trimmed_text(value) == "default") return true;
  if (std::ranges::count(other_kinds, name) == 0) return in_.ignore(name, value);
  return in_.refuse_if_set(value, unsupported_kind);
}

bool CheckReader::finish() {
  const bool has_ttl = ttl_.count() > 0, has_interval = interval_.count() > 0;
  if (has_ttl && has_interval) return in_.fail("TTL", "cannot be combined with Interval");
  if (out_.kind != CheckKind::none && !has_interval) return in_.fail("Interval", "is missing");
  // `consul services register` leaves out the Args of a script check, so only its Interval arrives.
  if (out_.kind == CheckKind::none && has_interval)
    return in_.fail("Interval", std::string("needs HTTP, TCP or GRPC. A script in Args ") + unsupported_kind);
  if (timeout_.count() == 0) timeout_ = usual_timeout;
  out_.timeout_s = whole_seconds(timeout_, Check::timeout_max_s);
  if (remove_after_.count() > 0)
    out_.remove_after_s = whole_seconds(std::max(remove_after_, remove_after_min), Check::span_max_s);
  if (has_ttl) {
    out_.kind = CheckKind::ttl;
    out_.interval_s = whole_seconds(ttl_, Check::span_max_s);
    out_.options = {.interval_ms = exact_ms(ttl_, out_.interval_s)};  // Consul has no thresholds for a TTL either
  } else if (has_interval) {
    finish_run();
  } else if (out_.remove_after_s > 0 || out_.options != CheckOptions{}) {
    in_.warn("Check", "is ignored: it has no TTL, HTTP, TCP or GRPC");
  }
  return true;
}

void CheckReader::finish_run() {
  CheckOptions& options = out_.options;
  interval_ = std::max(interval_, run_interval_min);
  out_.interval_s = whole_seconds(interval_, Check::interval_max_s);
  options.interval_ms = exact_ms(interval_, out_.interval_s);
  options.timeout_ms = exact_ms(timeout_, out_.timeout_s);
  if (tcp_uses_tls_ && out_.kind == CheckKind::tcp) options.transport = CheckOptions::Transport::tls;
  // A plain HTTP check may be redirected to HTTPS, and a gRPC check uses TLS at a secure port.
  options.set_verification(!skips_verification_ && (tcp_uses_tls_ || out_.kind != CheckKind::tcp));
  if (options.failures_to_warn > std::max(options.failures_to_fail, 1U))
    in_.warn("FailuresBeforeWarning", "has no effect: it is higher than FailuresBeforeCritical");
  out_.starts_passed = !out_.fails();
  if (out_.fails()) out_.state = model::CheckState::passing;
  const auto name_of = [](std::string_view line) { return line.substr(0, line.find(':')); };
  const auto authorizes = [&](std::string_view line) {
    return model::equal_ignoring_case(name_of(line), "Authorization");
  };
  if (!user_info_.empty() && std::ranges::none_of(out_.headers, authorizes))
    out_.headers.push_back(basic_authorization(user_info_));
  model::stable_sort(out_.headers, {}, name_of);
}

}  // namespace

bool read_state(FieldReader& in, Element value, model::CheckState& out) {
  const auto parsed = parse_state(v1::trimmed_text(value).value_or(""));
  out = parsed.value_or(out);
  return parsed || in.wrong("passing, warning or critical", value);
}

bool read_check(FieldReader& in, Element value, Check& out, std::string& service_id) {
  out.state = model::CheckState::failing;
  CheckReader reader(in, out);
  const auto read = [&](const std::string& name, Element part) {
    return name == "serviceid" ? in.text(part, service_id) : reader.field(name, part);
  };
  return in.fields(value, read) && reader.finish();
}

}  // namespace muster::consul

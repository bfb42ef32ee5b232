#include "proto/model/check.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "proto/model/hex.hpp"
#include "proto/model/instance.hpp"
#include "proto/model/number.hpp"

// The stored form is "KIND INTERVAL TIMEOUT PORT RESOLVE PATH". Words of the form NAME=VALUE may follow, in which "%XX"
// stands for a byte. Unknown ones are kept. Each check has one line.
namespace muster::model {
namespace {

struct OutcomeWords {
  std::string_view name, text;
};

constexpr std::array<OutcomeWords, 11> outcome_words{{
    {"passed", "passed"},
    {"http_status", "HTTP status"},
    {"grpc_status", "gRPC status"},
    {"not_serving", "the health service does not report SERVING"},
    {"refused", "connection refused"},
    {"bad_response", "the port is open, but gives no response in the protocol of the check"},
    {"timed_out", "timed out"},
    {"no_route", "no route to the host"},
    {"name_not_allowed", "the host name now has no address in checks.allow"},
    {"not_allowed", "not checked, since the address is not in checks.allow"},
    {"untried", "not checked, since the node is overloaded"},
}};
static_assert(outcome_words.size() == static_cast<std::size_t>(CheckOutcome::untried) + 1);

/// For results whose status says more than their outcome.
struct StatusWords {
  CheckOutcome outcome;
  std::uint16_t status;
  std::string_view text;
};

constexpr std::array<StatusWords, 8> status_words{{
    {CheckOutcome::name_not_allowed, CheckResult::unresolved_name, "the host name cannot be resolved"},
    {CheckOutcome::bad_response, CheckResult::tls_failed,
     "the TLS handshake failed: the port is open, but gives no response that completes it"},
    {CheckOutcome::bad_response, CheckResult::untrusted_certificate,
     "the TLS handshake failed: the certificate cannot be verified with checks.ca_file or the system's CAs"},
    {CheckOutcome::bad_response, CheckResult::certificate_of_other_name,
     "the TLS handshake failed: the certificate is for another name or address"},
    {CheckOutcome::bad_response, CheckResult::outdated_certificate,
     "the TLS handshake failed: the certificate has expired, or is not valid yet"},
    {CheckOutcome::bad_response, CheckResult::client_certificate_refused,
     "the TLS handshake failed: the target wants a client certificate that it trusts; see checks.certificate_file"},
    {CheckOutcome::not_allowed, CheckResult::no_authorities,
     "not checked, since the node has no valid CA in checks.ca_file to verify the target"},
    {CheckOutcome::not_allowed, CheckResult::own_certificate_unusable,
     "not checked, since checks.certificate_file of the node has expired, or is otherwise unusable"},
}};

std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

std::uint32_t take_number(std::string_view& text, std::uint32_t min, std::uint32_t max) {
  return std::clamp(leading_number<std::uint32_t>(take_word(text), 0), min, max);
}

constexpr std::array<std::pair<std::string_view, std::string Check::*>, 6> stored_texts{{
    {"host", &Check::host},
    {"method", &Check::method},
    {"note", &Check::note},
    {"id", &Check::id},
    {"name", &Check::name},
    {"description", &Check::description},
}};

constexpr std::array<std::pair<std::string_view, std::uint32_t CheckOptions::*>, 5> stored_option_numbers{{
    {"interval_ms", &CheckOptions::interval_ms},
    {"timeout_ms", &CheckOptions::timeout_ms},
    {"passes_to_recover", &CheckOptions::passes_to_recover},
    {"failures_to_warn", &CheckOptions::failures_to_warn},
    {"failures_to_fail", &CheckOptions::failures_to_fail},
}};

void add_word(std::string& out, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  out.append(" ").append(name).append("=");
  for (const char c : value) {
    if (c > ' ' && c <= '~' && c != '%')
      out += c;
    else
      append_hex(out += '%', static_cast<std::uint8_t>(c), 2);
  }
}

std::string unescaped_value(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<std::uint8_t>(text[at]);
    if (byte == '%' && at + 2 < text.size()) {
      std::from_chars(text.data() + at + 1, text.data() + at + 3, byte, 16);
      at += 2;
    }
    out += static_cast<char>(byte);
  }
  return out;
}

void read_named_word(std::string_view word, Check& out) {
  using Transport = CheckOptions::Transport;
  const std::string_view name = word.substr(0, word.find('='));
  std::string_view value = word.substr(std::min(name.size() + 1, word.size()));
  bool is_known = false;
  const auto is = [&](std::string_view known) {
    is_known = is_known || name == known;
    return name == known;
  };
  for (const auto& [known, member] : stored_texts)
    if (is(known)) out.*member = unescaped_value(value);
  if (is("header")) out.headers.push_back(unescaped_value(value));
  if (is("tls")) out.tls = value == "1";
  if (is("starts_passed")) out.starts_passed = value == "1";
  if (is("remove_after")) out.remove_after_s = take_number(value, 0, Check::span_max_s);
  if (is("state")) out.state = static_cast<CheckState>(take_number(value, 0, unsigned(CheckState::expired)));
  CheckOptions& options = out.options;
  for (const auto& [known, member] : stored_option_numbers)
    if (is(known)) options.*member = take_number(value, 0, std::numeric_limits<std::uint32_t>::max());
  options.timeout_ms = std::min(options.timeout_ms, CheckOptions::timeout_max_ms);
  if (is("transport")) options.transport = static_cast<Transport>(take_number(value, 0, unsigned(Transport::plain)));
  if (is("no_redirects")) options.no_redirects = value == "1";
  if (is("server_name")) options.server_name = unescaped_value(value);
  if (is("body")) options.body = unescaped_value(value);
  if (is("verification")) options.verifies = value == "1";
  if (is("verified_name")) options.verified_name = unescaped_value(value);
  if (is("system_cas")) options.trusts_system = value == "1";
  if (!is_known) out.unread.append(" ").append(word);
}

IpNetwork fixed_network(std::string_view text) {
  return parse_ip_network(text).value_or(IpNetwork{});
}

}  // namespace

std::string_view to_string(CheckKind kind) {
  return kind == CheckKind::unknown ? "unknown" : check_kind_names[static_cast<std::size_t>(kind)];
}

std::optional<CheckKind> parse_check_kind(std::string_view name) {
  const auto* const found = std::ranges::find(check_kind_names, name);
  if (found == check_kind_names.end()) return std::nullopt;
  return static_cast<CheckKind>(found - check_kind_names.begin());
}

std::string stored_check(const Check& check) {
  if (check.kind == CheckKind::unknown) return check.unread;
  std::string out(to_string(check.kind));
  for (const unsigned number : {check.interval_s, check.timeout_s, unsigned{check.port}, check.resolve ? 1U : 0U})
    out.append(" ").append(std::to_string(number));
  out.append(" ").append(check.path);
  for (const auto& [name, member] : stored_texts) add_word(out, name, check.*member);
  for (const std::string& header : check.headers) add_word(out, "header", header);
  const auto add_number = [&out](std::string_view name, unsigned number) {
    if (number != 0) add_word(out, name, std::to_string(number));
  };
  add_number("tls", check.tls);
  add_number("starts_passed", check.starts_passed);
  add_number("remove_after", check.remove_after_s);
  add_number("state", static_cast<unsigned>(check.state));
  for (const auto& [name, member] : stored_option_numbers) add_number(name, check.options.*member);
  add_number("transport", static_cast<unsigned>(check.options.transport));
  add_number("no_redirects", check.options.no_redirects);
  add_word(out, "server_name", check.options.server_name);
  add_word(out, "body", check.options.body);
  // New words come last, where a release that does not know them writes them too.
  add_number("verification", check.options.verifies);
  add_word(out, "verified_name", check.options.verified_name);
  add_number("system_cas", check.options.trusts_system);
  return out.append(check.unread);
}

Check read_stored_check(std::string_view text) {
  text = text.substr(0, text.find('\n'));
  const std::string_view line = text;
  Check out;
  out.kind = parse_check_kind(take_word(text)).value_or(CheckKind::unknown);
  out.interval_s = take_number(text, 1, out.kind == CheckKind::ttl ? Check::span_max_s : Check::interval_max_s);
  out.timeout_s = take_number(text, 1, Check::timeout_max_s);
  out.port = static_cast<std::uint16_t>(take_number(text, 0, std::numeric_limits<std::uint16_t>::max()));
  out.resolve = take_number(text, 0, 1) == 1;
  out.path = take_word(text);
  while (!text.empty()) read_named_word(take_word(text), out);
  const bool is_sendable = is_request_text(out.path) && is_request_text(out.host) && is_request_text(out.method) &&
                           std::ranges::all_of(out.headers, is_header_line);
  if (out.kind != CheckKind::unknown && is_sendable && out.path.size() <= Check::path_bytes_max) return out;
  return {.kind = CheckKind::unknown,
          .interval_s = out.interval_s,
          .timeout_s = out.timeout_s,
          .resolve = out.resolve,
          .state = out.state,
          .id = out.id,
          .name = out.name,
          .unread = std::string(line)};
}

std::string stored_checks(std::span<const Check> checks) {
  std::string out;
  for (const Check& check : checks) out.append(out.empty() ? "" : "\n").append(stored_check(check));
  return out;
}

std::vector<Check> read_stored_checks(std::string_view text) {
  std::vector<Check> out;
  while (!text.empty() && out.size() < checks_max) {
    out.push_back(read_stored_check(text));
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  }
  return out;
}

bool fit_into_payload(std::span<const Check> checks) {
  return checks.size() <= checks_max && stored_checks(checks).size() <= checks_bytes_max;
}

std::string fingerprint_of(const Check& check) {
  return stored_check(check);
}

Status reported_by(std::span<const Check> checks) {
  const auto fails = [](const Check& check) { return check.kind == CheckKind::ttl && check.fails(); };
  return std::ranges::any_of(checks, fails) ? Status::down : Status::up;
}

bool is_header_line(std::string_view text) {
  const std::string_view name = text.substr(0, text.find(':'));
  return !name.empty() && name.size() < text.size() && is_request_text(name) &&
         std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

bool is_request_text(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

std::uint16_t port_of(const Check& check, Port port, Port secure_port) {
  if (check.port != 0) return check.port;
  if (secure_port.enabled && (check.kind == CheckKind::https || !port.enabled)) return secure_port.number;
  return port.enabled ? port.number : std::uint16_t{0};
}

bool may_check(const IpAddress& address, std::span<const IpNetwork> allow) {
  static const std::array never{fixed_network("0.0.0.0/8"), fixed_network("224.0.0.0/3"), fixed_network("::"),
                                fixed_network("ff00::/8")};
  static const std::array only_if_named{fixed_network("127.0.0.0/8"), fixed_network("169.254.0.0/16"),
                                        fixed_network("::1"), fixed_network("fe80::/10")};
  const auto has_it = [&](const IpNetwork& network) { return network.contains(address); };
  if (std::ranges::any_of(never, has_it)) return false;
  const auto* const range = std::ranges::find_if(only_if_named, has_it);
  static const IpNetwork ipv4 = fixed_network("0.0.0.0/0");  // it is a part of ::/0, which does not mean it
  const unsigned bits_min = range != only_if_named.end() ? range->prefix_bits : has_it(ipv4) ? ipv4.prefix_bits : 0;
  return std::ranges::any_of(allow,
                             [&](const IpNetwork& each) { return has_it(each) && each.prefix_bits >= bits_min; });
}

std::string_view to_string(CheckOutcome outcome) {
  return outcome_words[static_cast<std::size_t>(outcome)].name;
}

std::string describe(const CheckResult& result) {
  if (result.passed() && result.warned != 0) return "passed with a warning: HTTP status 429";
  for (const StatusWords& words : status_words)
    if (words.outcome == result.outcome && words.status == result.status) return std::string(words.text);
  const std::string text(outcome_words[static_cast<std::size_t>(result.outcome)].text);
  const bool has_status = result.outcome == CheckOutcome::http_status || result.outcome == CheckOutcome::grpc_status;
  return has_status ? text + " " + std::to_string(result.status) : text;
}

}  // namespace muster::model

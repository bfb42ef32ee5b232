#include "proto/nacos/checker.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/nacos/read.hpp"

namespace muster::nacos {
namespace {

constexpr std::size_t checker_headers_bytes_max = 2'048;

Failure invalid_checker(const std::string& why) {
  return {Code::invalid, "healthChecker" + why};
}

std::string_view checker_field(const model::Metadata& fields, std::string_view name) {
  const auto found = std::ranges::find_if(fields, [name](const auto& field) { return field.first == name; });
  return found == fields.end() ? std::string_view() : found->second;
}

/// Nacos ignores `expectedResponseCode` too.
OrFailure<model::Check> with_request(model::Check check, const model::Metadata& fields) {
  check.kind = model::CheckKind::http;
  const std::string_view path = checker_field(fields, "path");
  if (!path.starts_with('/') && path.find("://") != std::string_view::npos)
    return invalid_checker(".path must not be a URL, since a check goes only to the address of the instance");
  check.path = std::string(path.starts_with('/') ? "" : "/").append(path);
  if (check.path.size() > model::Check::path_bytes_max || !model::is_request_text(check.path))
    return invalid_checker(".path may have " + std::to_string(model::Check::path_bytes_max) +
                           " visible ASCII characters");
  std::string_view rest = checker_field(fields, "headers");
  if (rest.size() > checker_headers_bytes_max)
    return invalid_checker(".headers may have " + std::to_string(checker_headers_bytes_max) + " bytes");
  while (!rest.empty()) {
    std::string_view line = rest.substr(0, rest.find('|'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
    if (!model::is_header_line(line)) return invalid_checker(".headers must have the form a:1|b:2");
    check.headers.emplace_back(line);
  }
  return check;
}

}  // namespace

OrFailure<model::Check> read_checker(std::string_view json, std::uint16_t port, int depth_max) {
  const auto read = read_metadata(json, depth_max);
  const auto* fields = std::get_if<model::Metadata>(&read);
  if (fields == nullptr) return invalid_checker(R"( must be a JSON object, such as {"type":"TCP"})");
  const std::string_view type = checker_field(*fields, "type");
  model::Check check = usual_check();
  check.port = port;
  if (model::equal_ignoring_case(type, "HTTP")) return with_request(std::move(check), *fields);
  if (model::equal_ignoring_case(type, "NONE"))
    check.kind = model::CheckKind::none;
  else if (!model::equal_ignoring_case(type, "TCP"))
    return invalid_checker(".type must be TCP, HTTP or NONE; muster has no other");
  return check;
}

void write_checker(v1::JsonWriter& out, const model::Check& check) {
  const bool is_http = check.kind == model::CheckKind::http;
  out.open_object().text("type", is_http                                                     ? "HTTP"
                                 : check.is_run() || check.kind == model::CheckKind::unknown ? "TCP"
                                                                                             : "NONE");
  if (is_http) {
    std::string headers;
    for (const std::string& line : check.headers) headers.append(headers.empty() ? "" : "|").append(line);
    out.text("path", check.path).text("headers", headers).count("expectedResponseCode", 200);
  }
  out.close_object();
}

CheckedHost checked_host(model::Check check, std::string_view ip, bool healthy) {
  ip = model::without_brackets(ip);
  check.resolve = check.is_run() && !model::parse_ip_address(ip);
  check.starts_passed = healthy;
  return {std::move(check), std::string(ip)};
}

}  // namespace muster::nacos

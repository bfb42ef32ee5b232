#include "server/api/http/http.hpp"

#include "proto/model/ascii.hpp"

namespace muster::api {
namespace {

struct Reason {
  unsigned status;
  std::string_view phrase;
};

constexpr Reason reasons[] = {
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {206, "Partial Content"},
    {301, "Moved Permanently"},
    {302, "Found"},
    {303, "See Other"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {411, "Length Required"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {417, "Expectation Failed"},
    {421, "Misdirected Request"},
    {422, "Unprocessable Content"},
    {426, "Upgrade Required"},
    {428, "Precondition Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
    {507, "Insufficient Storage"},
};

}  // namespace

std::string_view reason_phrase(unsigned status) {
  for (const auto& [number, phrase] : reasons)
    if (number == status) return phrase;
  return {};
}

std::string_view Request::header(std::string_view name) const {
  for (const Header& header : headers)
    if (model::equal_ignoring_case(header.name, name)) return header.value;
  return {};
}

bool Request::has_header(std::string_view name) const {
  for (const Header& header : headers)
    if (model::equal_ignoring_case(header.name, name)) return true;
  return false;
}

std::string_view Request::path() const {
  return target.substr(0, target.find('?'));
}

Response& Response::add_header(std::string_view name, std::string_view value) {
  header_lines.append(name).append(": ");
  for (const char c : value)
    if (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) header_lines.push_back(c);
  header_lines.append("\r\n");
  return *this;
}

std::size_t Response::body_size() const {
  std::size_t size = text.size();
  for (const SharedBytes& part : shared) size += part.bytes.size();
  return size;
}

}  // namespace muster::api

#include "proto/v1/read_time.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>

#include "proto/model/ascii.hpp"

namespace muster::v1 {

std::optional<std::int64_t> read_rfc3339(std::string_view text) {
  namespace chrono = std::chrono;
  // chrono::parse() takes any number of digits, so it would read "26-11-24" as a day of the year 26.
  const auto has_shape = [](std::string_view part, std::string_view highest) {
    return std::ranges::equal(part, highest, [](char c, char top) {
      return top >= '0' && top <= '9' ? c >= '0' && c <= top : model::upper(c) == top;
    });
  };
  if (!has_shape(text.substr(0, 19), "9999-19-39T29:59:69")) return std::nullopt;
  std::istringstream in(model::to_upper(text));
  chrono::sys_time<chrono::minutes> minute;
  chrono::milliseconds seconds{};  // apart from the minute, since a sys_time has no leap second
  chrono::minutes offset{};
  in >> chrono::parse("%FT%R:", minute) >> chrono::parse("%S", seconds);
  if (!in || seconds >= chrono::seconds(61) || in.unget().get() == '.') return std::nullopt;
  int zone = in.get();
  while (zone >= '0' && zone <= '9' && text[19] == '.') zone = in.get();
  if ((zone == '+' || zone == ' ' || zone == '-') && has_shape(text.substr(text.size() - 5), "29:59"))
    in >> chrono::parse("%R", offset);
  else if (zone != 'Z')
    return std::nullopt;
  if (!in || in.peek() != std::istringstream::traits_type::eof()) return std::nullopt;
  return (minute + seconds + (zone == '-' ? offset : -offset)).time_since_epoch().count();
}

}  // namespace muster::v1

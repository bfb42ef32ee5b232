#include "client/cli/times.hpp"

#include <array>
#include <ctime>

#include "client/cli/duration.hpp"
#include "client/cli/output.hpp"
#include "proto/v1/json_writer.hpp"
#include "proto/v1/read_time.hpp"

namespace muster::cli {

Moment current_moment() {
  return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
}

std::optional<Moment> moment_of(const Document& time) {
  const auto wall_ms = v1::read_rfc3339(time.text());
  if (!wall_ms) return std::nullopt;
  return Moment(std::chrono::milliseconds(*wall_ms));
}

std::string time_text(Moment moment) {
  return v1::rfc3339(moment.time_since_epoch().count());
}

std::string clock_text(Moment moment) {
  const auto local = [](Moment when, const char* format) {
    const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(when).time_since_epoch().count();
    std::tm parts{};
    localtime_r(&seconds, &parts);
    std::array<char, 32> text{};
    return std::string(text.data(), std::strftime(text.data(), text.size(), format, &parts));
  };
  return local(moment, local(moment, "%F") == local(current_moment(), "%F") ? "%T" : "%b %d %T");
}

std::string zone_text() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  localtime_r(&now, &parts);
  return parts.tm_zone;
}

std::string event_time_text(const Document& time) {
  const auto moment = is_for_people() ? moment_of(time) : std::nullopt;
  return moment ? clock_text(*moment) : time.text();
}

std::string time_since(const Document& time) {
  const auto moment = moment_of(time);
  if (!moment) return "";
  // A clock was set back, or this machine's is behind that of the node.
  if (*moment - current_moment() > std::chrono::seconds(3)) return "at " + time.text() + " (ahead of this clock)";
  return duration_text(current_moment() - *moment) + " ago";
}

std::string time_until(const Document& time) {
  const auto moment = moment_of(time);
  return moment ? "in " + duration_text(std::chrono::ceil<std::chrono::seconds>(*moment - current_moment())) : "";
}

}  // namespace muster::cli

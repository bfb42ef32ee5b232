#include "proto/eureka/scalars.hpp"

#include <charconv>
#include <cmath>
#include <limits>

#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"

namespace muster::eureka {
namespace {

std::int64_t clamp(double value) {
  constexpr double bound = 9223372036854775808.0;  // 2^63, the first number that does not fit
  if (value >= bound) return std::numeric_limits<std::int64_t>::max();
  if (value < -bound) return std::numeric_limits<std::int64_t>::min();
  return static_cast<std::int64_t>(value);
}

std::optional<double> read_double(std::string_view text) {
  double value = 0;
  const char* end = text.data() + text.size();
  const auto result = std::from_chars(text.data(), end, value);
  if (result.ptr != end || result.ec == std::errc::invalid_argument) return std::nullopt;
  if (result.ec == std::errc::result_out_of_range) {
    // The number is too large, or so small that it counts as zero.
    const bool tiny = text.find("e-") != std::string_view::npos || text.find("E-") != std::string_view::npos;
    return tiny ? 0.0 : (text.front() == '-' ? -HUGE_VAL : HUGE_VAL);
  }
  // from_chars also accepts "inf" and "nan", which are not valid here.
  return std::isfinite(value) ? std::optional(value) : std::nullopt;
}

}  // namespace

std::string_view trim(std::string_view text) {
  return model::trimmed(text, model::white_space);
}

std::optional<std::int64_t> read_number(std::string_view text) {
  text = trim(text);
  if (const auto whole = model::parse_number<std::int64_t>(text)) return whole;
  const std::optional<double> wide = read_double(text);
  return wide ? std::optional(clamp(*wide)) : std::nullopt;
}

std::optional<std::uint16_t> read_port_number(std::string_view text) {
  if (const auto whole = model::parse_number<std::uint16_t>(text)) return whole;
  const std::optional<double> value = read_double(trim(text));
  if (!value || *value < 0 || *value > 65535 || *value != std::floor(*value)) return std::nullopt;
  return static_cast<std::uint16_t>(*value);
}

std::optional<bool> read_bool(std::string_view text) {
  if (text == "true" || text == "false") return text == "true";
  text = trim(text);
  if (model::equal_ignoring_case(text, "true") || text == "1") return true;
  if (model::equal_ignoring_case(text, "false") || text == "0") return false;
  return std::nullopt;
}

}  // namespace muster::eureka

#include "server/core/encoding/splits.hpp"

#include <format>
#include <ranges>

#include "server/core/encoding/extensions.hpp"

// Both texts have a heading, and then a line for each version: its numbers, and last its name.
namespace muster::core {
namespace {

constexpr std::string_view guarded_heading = "guarded";

std::string_view heading_of(std::string_view text) {
  return text.substr(0, text.find('\n'));
}

auto lines_of_versions(std::string_view text) {
  return text | std::views::split('\n') | std::views::drop(1) |
         std::views::transform([](const auto& line) { return std::string_view(line); });
}

}  // namespace

std::string text_of_split(const model::Split& split) {
  std::string out(split.is_guarded ? guarded_heading : "");
  for (const auto& [version, share] : split.shares) out += std::format("\n{} {}", share, version);
  return out;
}

std::optional<model::Split> split_in(std::string_view text) {
  model::Split out{.shares = {}, .is_guarded = heading_of(text) == guarded_heading};
  for (std::string_view line : lines_of_versions(text)) {
    const auto share = take_decimal(line);
    if (!share || *share > out.share_of_others()) return std::nullopt;
    out.shares.emplace(line, static_cast<model::Share>(*share));
  }
  return out;
}

std::string text_of_take_back(const Version& split, const model::TakenBack& taken_back) {
  std::string out = std::to_string(split.clock);
  for (const auto& [version, why] : taken_back)
    out += std::format("\n{} {} {} {} {} {}", why.own.calls, why.own.failures, why.others.calls, why.others.failures,
                       why.callers, version);
  return out;
}

model::TakenBack take_back_in(std::string_view text, const Version& split) {
  model::TakenBack out;
  if (heading_of(text) != std::to_string(split.clock)) return out;
  for (std::string_view line : lines_of_versions(text)) {
    model::Comparison why;
    for (std::uint64_t* count :
         {&why.own.calls, &why.own.failures, &why.others.calls, &why.others.failures, &why.callers})
      *count = take_decimal(line).value_or(0);
    out.emplace(line, why);
  }
  return out;
}

}  // namespace muster::core

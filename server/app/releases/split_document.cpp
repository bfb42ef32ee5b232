#include "server/app/releases/split_document.hpp"

#include <algorithm>
#include <format>
#include <ranges>

namespace muster::app {
namespace {

bool is_judged(const core::Portion& portion) {
  return !portion.version.empty() && portion.has_share();
}

std::string_view verdict_text(const core::Portion& portion, const PortionCalls& calls) {
  if (portion.is_taken_back) return "taken_back";
  if (!is_judged(portion)) return "";
  const Verdict verdict = calls.judge.verdict();
  return verdict == Verdict::failing ? "failing" : verdict == Verdict::passed ? "passed" : "pending";
}

std::string note_on(const core::ServiceSplit& split, const core::Portion& portion, const PortionCalls& calls) {
  if (portion.is_taken_back) {
    const std::string why = comparison_text(portion.version, split.taken_back.at(portion.version));
    return why + (portion.is_drained ? ", so the guard has taken it back."
                                     : ". The guard has taken it back, but no other version has an instance UP.");
  }
  if (is_failing(portion, calls)) return comparison_text(portion.version, calls.judge.comparison()) + ".";
  if (!portion.has_share() || portion.gets_its_share() ||
      std::ranges::none_of(split.portions->all(), &core::Portion::gets_its_share))
    return "";
  if (portion.version.empty()) return "No other version has an instance UP, so the named ones get all calls.";
  return portion.version + " has no instance UP, so the other versions take its calls.";
}

}  // namespace

bool is_failing(const core::Portion& portion, const PortionCalls& calls) {
  return is_judged(portion) && calls.judge.verdict() == Verdict::failing;
}

std::string shares_text(const model::Split& split) {
  std::string out;
  for (const auto& [version, share] : split.shares)
    out += std::format("{} {}{} %, ", version, out.empty() ? "gets " : "", model::percent_text(share));
  return std::format("{}and all other versions {} %{}", out, model::percent_text(split.share_of_others()),
                     split.is_guarded ? ", with a guard" : "");
}

std::string comparison_text(std::string_view version, const model::Comparison& comparison) {
  const auto& [own, others, callers] = comparison;
  return std::format("{} has failed {} of {} calls, and the other versions {} of {}, as {} {}", version, own.failures,
                     own.calls, others.failures, others.calls, callers,
                     callers == 1 ? "caller reports" : "callers report");
}

std::vector<std::string> failures_of(const JudgedSplit& judged) {
  std::vector<std::string> out;
  for (const auto& [portion, calls] : std::views::zip(judged.split.portions->all(), *judged.calls)) {
    if (portion.instances == 0) continue;
    if (portion.is_taken_back)
      out.push_back(comparison_text(portion.version, judged.split.taken_back.at(portion.version)));
    else if (is_failing(portion, calls))
      out.push_back(comparison_text(portion.version, calls.judge.comparison()));
  }
  return out;
}

void write_split(v1::JsonWriter& out, const JudgedSplit& judged) {
  const core::ServiceSplit& split = judged.split;
  const auto portions = std::views::zip(split.portions->all(), *judged.calls);
  out.open_object().text("service", split.fact.name).boolean("guard", split.asked.is_guarded);
  out.text_or_null("by", split.fact.by).time("since", static_cast<core::WallMs>(split.fact.at_ms));
  out.key("versions").open_array();
  bool has_calls = false;
  for (const auto& [portion, calls] : portions) {
    const model::Share present = split.portions->present_share(portion);
    has_calls = has_calls || (portion.up > 0 && !portion.is_drained);
    out.open_object().text_or_null("version", portion.version);
    out.key("share").raw(model::percent_text(portion.share)).key("present_share").raw(model::percent_text(present));
    out.count("instances", portion.instances).count("up", portion.up);
    out.count("calls", calls.counts.calls).count("failures", calls.counts.failures);
    out.count("callers", calls.judge.callers()).text_or_null("verdict", verdict_text(portion, calls)).close_object();
  }
  out.close_array().key("notes").open_array();
  if (!has_calls) out.text("No version with a share has an instance UP, so callers find none.");
  for (const auto& [portion, calls] : portions)
    if (const std::string note = note_on(split, portion, calls); !note.empty()) out.text(note);
  out.close_array().close_object();
}

}  // namespace muster::app

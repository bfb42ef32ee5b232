#include "server/app/settings/secret_file.hpp"

#include <algorithm>
#include <vector>

#include "config/keys.hpp"
#include "proto/model/text_file.hpp"

namespace muster::app {
namespace {

std::string first_line_of(std::string_view text) {
  constexpr std::string_view outer = " \t\r";
  const std::string_view line = text.substr(0, text.find('\n'));
  const auto begin = line.find_first_not_of(outer);
  if (begin == std::string_view::npos) return {};
  return std::string(line.substr(begin, line.find_last_not_of(outer) - begin + 1));
}

std::vector<std::string> filled_lines_of(std::string_view text) {
  std::vector<std::string> out;
  while (!text.empty()) {
    if (std::string line = first_line_of(text); !line.empty()) out.push_back(std::move(line));
    text.remove_prefix(std::min(text.size() - 1, text.find('\n')) + 1);
  }
  return out;
}

}  // namespace

SecretFile parse_secret_file(std::string_view text) {
  const config::Key& key = *config::find_key("cluster.secret");
  const std::string earlier = first_line_of(text);
  const bool started_earlier = !earlier.empty() && !config::refusal(key, earlier);
  if (!started_earlier && model::is_utf16(text)) return {.problem = "it is in UTF-16; save it as UTF-8"};
  constexpr std::string_view mark = "\xef\xbb\xbf";
  if (text.starts_with(mark)) text.remove_prefix(mark.size());

  const std::vector<std::string> lines = filled_lines_of(text);
  if (lines.empty()) return {.problem = "it is empty"};
  const auto found = std::ranges::find_if(lines, [](const std::string& line) { return !line.starts_with('#'); });
  const bool only_comments = found == lines.end();
  if (only_comments && lines.size() > 1 && !started_earlier) return {.problem = "it has only comments"};
  SecretFile out{.secret = only_comments ? lines.front() : *found};
  const auto wrong = config::refusal(key, out.secret);
  const bool joins_lines = out.secret.find('\r') != std::string::npos;
  const std::string only_cr = "its lines end with CR alone, so they count as one line; save it with LF or CRLF";
  if (wrong && !started_earlier) return {.problem = joins_lines ? only_cr : "its secret " + *wrong};

  if (out.secret != first_line_of(text)) {
    out.warning =
        "its secret is not in the first line, which releases before 0.2.0 take as the secret. If nodes of such a "
        "release still run, see docs/upgrading.md. Otherwise remove the lines before the secret";
  } else if (out.secret != earlier) {
    out.with_mark = earlier;
    out.warning =
        "it begins with a byte order mark, which releases before 0.2.0 take as a part of the secret. Remove the mark "
        "once all nodes are upgraded";
  }
  const auto add = [&](const std::string& more) { out.warning += (out.warning.empty() ? "" : "; ") + more; };
  if (joins_lines)
    add(only_cr + ". That changes the secret");
  else if (only_comments)
    add("its secret begins with #. If that line is a comment, others can guess it: replace the secret");
  if (wrong) add("its secret " + *wrong + ". Replace it");
  return out;
}

}  // namespace muster::app

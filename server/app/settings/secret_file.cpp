#include "server/app/settings/secret_file.hpp"

#include <algorithm>
#include <ranges>
#include <vector>

#include "config/keys.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/text_file.hpp"

namespace muster::app {

SecretFile parse_secret_file(std::string_view bytes, bool may_be_empty) {
  const auto text = model::text_of_file(bytes);
  if (!text) return {.problem = "it " + text.error()};
  std::vector<std::string_view> lines;
  for (const auto line : std::views::split(*text, '\n'))
    if (const auto filled = model::trimmed(std::string_view(line)); !filled.empty()) lines.push_back(filled);
  if (lines.empty()) return {.problem = may_be_empty ? "" : "it is empty"};

  const auto found = std::ranges::find_if(lines, [](std::string_view line) { return !line.starts_with('#'); });
  if (found == lines.end() && lines.size() > 1) return {.problem = "it has only comments"};
  SecretFile out{.secret = std::string(found == lines.end() ? lines.front() : *found)};
  if (out.secret.contains(model::byte_order_mark))
    return {.problem = "the line of its secret has an invisible byte order mark (U+FEFF); remove it"};
  if (const auto wrong = config::refusal(*config::find_key("cluster.secret"), out.secret))
    return {.problem = "its secret " + *wrong};
  if (found == lines.end())
    out.warning = "its secret begins with #. If that line is a comment, others can guess it: replace the secret";
  return out;
}

}  // namespace muster::app

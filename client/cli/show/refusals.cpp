#include "client/cli/show/refusals.hpp"

#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {

std::string refusals_text(const std::vector<Document>& refusals) {
  if (refusals.empty()) return "";
  const Document& newest = refusals.front();
  std::string text = "node " + newest["node"].text() + " refused to register " + newest["id"].text("an instance") +
                     " from " + newest["address"].text();
  if (newest["identity"]) text += " (token " + newest["identity"].text() + ")";
  text +=
      " " + time_since(newest["since"]) + " because of " + newest["setting"].text() + ": " + newest["reason"].text();
  if (!text.ends_with('.')) text += '.';
  text += " " + newest["cure"].text() + " Then restart the program, since some clients never register again";
  if (refusals.size() > 1)
    text += ". `muster status --json` lists " + counted(std::ssize(refusals) - 1, "further refusal");
  return text;
}

}  // namespace muster::cli

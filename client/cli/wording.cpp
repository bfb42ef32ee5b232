#include "client/cli/wording.hpp"

#include <algorithm>

#include "proto/v1/nearest.hpp"

namespace muster::cli {

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, text) != words.end();
}

std::string joined(const Document& texts) {
  std::vector<std::string> parts;
  for (const Document& text : texts.items()) parts.push_back(text.text());
  return joined(parts, ", ");
}

std::string first_of(std::vector<std::string> names) {
  constexpr std::size_t names_max = 10;
  if (names.size() > names_max) {
    const std::string more = "and " + std::to_string(names.size() - names_max) + " more";
    names.resize(names_max);
    names.push_back(more);
  }
  return joined(names);
}

std::string in_words(const Document& keyword) {
  std::string text = keyword.text();
  std::ranges::replace(text, '_', ' ');
  return text;
}

std::string did_you_mean(std::string_view typed, const std::vector<std::string>& candidates) {
  const std::vector<std::string_view> known(candidates.begin(), candidates.end());
  return did_you_mean(std::string(v1::nearest(typed, known)));
}

std::string did_you_mean(const std::string& suggestion) {
  return suggestion.empty() ? "" : " (did you mean \"" + suggestion + "\"?)";
}

}  // namespace muster::cli

#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/document.hpp"
#include "proto/v1/wording.hpp"

// The parts of which messages are made.
namespace muster::cli {

using v1::counted;
using v1::joined;

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> words);
std::string joined(const Document& texts);
/// Joins the first ten, and counts the others.
std::string first_of(std::vector<std::string> names);
/// `it_lacks_writes` becomes `it lacks writes`.
std::string in_words(const Document& keyword);
/// Returns ` (did you mean "orders"?)` for the most similar candidate, or nothing if none is similar.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& candidates);
std::string did_you_mean(const std::string& suggestion);

}  // namespace muster::cli

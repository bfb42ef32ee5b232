#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "proto/model/split.hpp"
#include "server/core/base/record.hpp"

// The values of the facts FactKind::split and FactKind::take_back.
//
// The guard writes a fact of its own, which names the split that it has judged. So it never overwrites what an operator
// has just set at another node.
namespace muster::core {

std::string text_of_split(const model::Split& split);
/// Returns none if the text is damaged.
std::optional<model::Split> split_in(std::string_view text);

/// `split` is the version of the split's fact.
std::string text_of_take_back(const Version& split, const model::TakenBack& taken_back);
/// Empty if the text is about another split.
model::TakenBack take_back_in(std::string_view text, const Version& split);

}  // namespace muster::core

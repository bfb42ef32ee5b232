#pragma once

#include <string>
#include <vector>

#include "client/cli/document.hpp"

// Describes splits. A group is an item of a split's `versions`. server/console/parts/splits.js has the same words.
namespace muster::cli {

/// `0.5%`.
std::string percent_text(const Document& percent);

/// Whether an operator or the guard has set the group's share to 0.
bool is_kept_out(const Document& group);

/// `2.0 gets 5% (pending), the others 95%`.
std::string shares_text(const Document& split);

/// `set 3m ago by ci, with the guard`.
std::string origin_of_split(const Document& split);

/// Prints a row for each group, and the node's notes.
void print_split(const Document& split);

/// Prints a row for each split, and the node's notes.
void print_splits(const std::vector<Document>& splits);

}  // namespace muster::cli

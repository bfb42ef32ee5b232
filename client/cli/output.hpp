#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/cli/document.hpp"

// Results go to standard output through these functions, which escape all text. Hints and progress go to standard
// error. If nobody reads standard output any more, the program ends quietly.
namespace muster::cli {

void print_line(std::string_view text = "");
void print_json(const Document& document);
/// Only for the program's own text, which is not escaped.
void print_own(std::string_view text);
void flush_output();
/// Whether standard output is a terminal. Scripts read tables from pipes, so there they keep their columns and UTC.
bool is_for_people();
/// For commands that may print nothing for hours.
void end_if_output_is_closed();

/// Aligned columns. On a terminal the titles are bold, and states have colours.
class Table {
 public:
  /// Empty titles make a table without a head.
  explicit Table(std::vector<std::string> titles) : rows_{std::move(titles)} {}
  void add(std::vector<std::string> cells);
  bool empty() const { return rows_.size() == 1; }
  /// Leaves a column out. Call it before print().
  void remove_column(std::size_t index);
  /// Prints the rows that were added since the last call, and before the first of them the titles. Columns never
  /// become narrower, so that the rows of later calls are aligned too.
  void print();

 private:
  std::vector<std::vector<std::string>> rows_;  ///< The first has the titles.
  std::vector<std::size_t> widths_;
};

/// Shows that long work goes on. It is silent for the first second. Then it rewrites one line of a terminal, and
/// elsewhere writes a line every five seconds.
class Progress {
 public:
  Progress() = default;
  ~Progress() { clear(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void show(std::string_view text);
  /// Call it before anything else is printed.
  void clear();

 private:
  std::chrono::steady_clock::time_point next_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  bool on_screen_ = false;
};

}  // namespace muster::cli

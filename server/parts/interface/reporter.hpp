#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "proto/peer/notices.hpp"

namespace muster::parts {

struct Metric {
  std::string name;  ///< that of a counter ends in _total
  std::string help;
  std::string label;                                   ///< empty if it has one series
  std::vector<std::pair<std::string, double>> series;  ///< by the value of the label
};

template <class Number>
Metric single_metric(std::string name, std::string help, Number value) {
  return {std::move(name), std::move(help), "", {{"", static_cast<double>(value)}}};
}

/// Something that tells operators about its own state. app::Server lists the reporters; optional parts are among them
/// while they are configured. All members are called on the registry loop.
class Reporter {
 public:
  virtual ~Reporter() = default;
  /// For /metrics. If several reporters have a metric of the same name, its series are joined.
  virtual std::vector<Metric> metrics() const { return {}; }
  /// For GET /v1/node.
  virtual std::vector<std::string> warnings() const { return {}; }
  /// What is wrong now, for GET /v1/alerts at all nodes. It is called about once a second, and each change is sent to
  /// the peers. A warning that equals the detail of a fault is shown only as that alert.
  virtual std::vector<peer::Fault> faults() const { return {}; }
};

/// Joins one kind of report of all reporters, which are pointers and may be null.
template <class Reporters, class Item>
std::vector<Item> collect(const Reporters& reporters, std::vector<Item> (Reporter::*report)() const) {
  std::vector<Item> out;
  for (const auto& reporter : reporters)
    if (reporter) std::ranges::move(std::invoke(report, *reporter), std::back_inserter(out));
  return out;
}

}  // namespace muster::parts

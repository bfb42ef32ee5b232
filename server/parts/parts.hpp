#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/parts/interface/part.hpp"

namespace muster::parts {

/// The optional parts of the daemon that are configured. Each member asks all of them: see Part.
class Parts final : public Reporter {
 public:
  /// All kinds, whether they are configured or not.
  static const std::vector<PartKind>& kinds();
  static std::vector<PartKind> configured(const config::Settings& settings);
  static std::string problem_of(const config::Settings& settings);
  static core::Import import_at_start(const config::Settings& settings);

  explicit Parts(Surroundings surroundings);

  /// Also starts the parts that are configured now, and ends those that no longer are.
  void configure(const config::Settings& settings);
  void drain(std::chrono::milliseconds deadline, const std::function<void()>& done);
  core::Import import() const;
  /// A JSON object.
  std::string description() const;
  std::vector<Metric> metrics() const override { return collect(parts_, &Reporter::metrics); }
  std::vector<std::string> warnings() const override { return collect(parts_, &Reporter::warnings); }
  std::vector<peer::Fault> faults() const override { return collect(parts_, &Reporter::faults); }

 private:
  const Surroundings surroundings_;
  std::vector<std::unique_ptr<Part>> parts_;  ///< one for each kind; null if it is not configured
};

}  // namespace muster::parts

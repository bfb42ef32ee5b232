#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/sync/layout.hpp"

namespace muster::sync::etcd {

/// A layout with the keys `PREFIX/SERVICE/ID`, which leaves only the value to its subclass. The id marks a copy.
///
/// The prefix is the path of the URL. The path `/./services` stands for the prefix `services`, without a slash. With no
/// path, the keys are `SERVICE/ID`. An instance at another depth is an error, which names the path for it.
class PrefixLayout : public Layout {
 public:
  explicit PrefixLayout(const std::string& path);

  std::vector<std::string> roots() const final { return {root_}; }
  bool follows(const std::string& key) const final;
  std::vector<std::string> services_at(const std::string& key) const final;
  Result<std::optional<Entry>> read(const std::string& key, const std::string& value) const final;
  std::optional<Obstacle> obstacle(const std::string& key, const std::string& value) const final;
  Result<std::vector<Record>> write(const Entry& copy) const final;

 private:
  /// Sets the address, and what else the value has.
  virtual Result<void> read_value(const std::string& value, Entry& entry) const = 0;
  virtual std::string value_of(const Entry& copy) const = 0;

  const std::string root_;  ///< Empty, or with a slash at its end.
};

// Each is defined in the file of its name, and listed in etcd_kind().
Result<std::unique_ptr<Layout>> make_endpoints_layout(const std::string& path);
Result<std::unique_ptr<Layout>> make_go_zero_layout(const std::string& path);

}  // namespace muster::sync::etcd

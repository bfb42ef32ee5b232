#pragma once

#include <any>
#include <map>
#include <typeindex>

namespace muster::config {

/// The settings of the daemon's optional parts. Each part defines a struct `T` with its defaults.
class PartSettings {
 public:
  template <class T>
  const T& get() const {
    static const T defaults{};
    const auto found = by_type_.find(typeid(T));
    return found == by_type_.end() ? defaults : std::any_cast<const T&>(found->second);
  }

  template <class T>
  T& edit() {
    return std::any_cast<T&>(by_type_.try_emplace(typeid(T), T{}).first->second);
  }

 private:
  std::map<std::type_index, std::any> by_type_;
};

}  // namespace muster::config

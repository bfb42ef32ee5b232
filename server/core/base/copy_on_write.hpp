#pragma once

#include <memory>
#include <utility>

namespace muster::core {

/// A value that its owner changes in place, and can hand to other threads without copying it. The copy is made at the
/// first change after that.
template <class Value>
class CopyOnWrite {
 public:
  const Value& read() const { return *value_; }
  Value& write() {
    if (std::exchange(is_shared_, false)) value_ = std::make_shared<Value>(*value_);
    return *value_;
  }
  /// The result never changes.
  std::shared_ptr<const Value> share() const {
    is_shared_ = true;
    return value_;
  }

 private:
  std::shared_ptr<Value> value_ = std::make_shared<Value>();
  mutable bool is_shared_ = false;
};

}  // namespace muster::core

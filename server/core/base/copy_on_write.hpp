#pragma once

#include <memory>
#include <utility>

namespace muster::core {

/// A value that its owner changes in place, and can hand to other threads without copying it. The copy is made at the
/// first change after that, if they still have it.
template <class Value>
class CopyOnWrite {
 public:
  CopyOnWrite() = default;
  CopyOnWrite(CopyOnWrite&&) noexcept = default;
  CopyOnWrite& operator=(CopyOnWrite&&) noexcept = default;
  ~CopyOnWrite() = default;

  const Value& read() const { return *value_; }
  Value& write() {
    if (std::exchange(is_shared_, false)) detach();
    return *value_;
  }
  /// The result never changes.
  std::shared_ptr<const Value> share() const {
    is_shared_ = true;
    return value_;
  }

 private:
  /// The value always gets a new address, by which caches see that it has changed.
  void detach() {
    if (value_.use_count() > 1) {
      value_ = std::make_shared<Value>(*value_);
      return;
    }
    // Unlike use_count(), dropping a reference synchronises with the threads that have dropped theirs.
    std::shared_ptr<Value>(value_).reset();
    value_ = std::make_shared<Value>(std::move(*value_));
  }

  std::shared_ptr<Value> value_ = std::make_shared<Value>();
  mutable bool is_shared_ = false;
};

}  // namespace muster::core

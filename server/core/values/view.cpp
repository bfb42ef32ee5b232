#include "server/core/values/view.hpp"

#include <algorithm>
#include <iterator>

#include "proto/model/hex.hpp"

namespace muster::core {

std::vector<ServiceSummary> in_order(const ServicesView& view) {
  std::vector<ServiceSummary> out;
  out.reserve(view.size);
  for (const ServicesView::Group& group : view.groups)
    std::copy_if(group->begin(), group->end(), std::back_inserter(out), [](const auto& item) { return item.size > 0; });
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return *a.name < *b.name; });
  return out;
}

ContentHash& ContentHash::operator+=(const ContentHash& other) {
  low += other.low;
  high += other.high + (low < other.low ? 1 : 0);
  return *this;
}

ContentHash& ContentHash::operator-=(const ContentHash& other) {
  high -= other.high + (low < other.low ? 1 : 0);
  low -= other.low;
  return *this;
}

std::string ContentHash::hex() const {
  std::string out;
  out.reserve(32);
  for (const std::uint64_t half : {high, low}) model::append_hex(out, half, 16);
  return out;
}

Bodies::Value Bodies::find(std::size_t slot) const {
  const std::lock_guard lock(mutex_);
  const auto found = values_.find(slot);
  return found == values_.end() ? nullptr : found->second;
}

Bodies::Value Bodies::put(std::size_t slot, Value value) const {
  const std::lock_guard lock(mutex_);
  Value& stored = values_[slot];
  if (!stored) stored = std::move(value);
  return stored;
}

}  // namespace muster::core

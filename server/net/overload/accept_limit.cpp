#include "server/net/overload/accept_limit.hpp"

#include <algorithm>
#include <utility>

namespace muster::net {
namespace {

constexpr std::chrono::milliseconds accept_window{500};
/// Clients wait 2 s. A repeated SYN takes half of that, and TLS and the request need time too.
constexpr std::chrono::milliseconds accept_wait{250};

}  // namespace

bool AcceptLimit::add(const Sample& sample) {
  sum_.elapsed += sample.elapsed;
  sum_.accepted += sample.accepted;
  sum_.emptied |= sample.emptied;
  // The kernel also drops stray packets, such as the RSTs of a client that has left.
  const bool may_have_been_full = sample.accepted + sample.queued >= sample.allowed;
  sum_.dropped |= sample.dropped && may_have_been_full;
  if (++samples_ < 2 || sum_.elapsed < accept_window) return false;
  const Sample window = std::exchange(sum_, {.emptied = sample.queued == 0});
  samples_ = 0;

  const std::size_t in_time = window.accepted * static_cast<std::size_t>(accept_wait.count()) /
                              static_cast<std::size_t>(window.elapsed.count());
  const std::size_t fitting = std::clamp(in_time, lowest, highest);
  const bool too_long = !window.emptied && sample.queued > 2 * fitting;
  if (window.emptied) {
    value_ = std::min(value_ + value_ / 2, highest);
  } else if (too_long || window.dropped) {
    value_ = std::min(2 * value_, fitting);
  }
  return too_long || window.dropped;
}

}  // namespace muster::net

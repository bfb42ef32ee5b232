#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "server/net/io/byte_stream.hpp"

namespace muster::net {

/// Finds out whether a client that has closed its side still waits for a response.
///
/// One that has given up and one that has only stopped sending both send a FIN. They differ once they get data: a
/// closed socket answers with a reset. So the probe sends the letters "HTTP", with which every response begins. It
/// sends one at each step, because a TCP proxy accepts the first ones before it notices that its own client is gone.
class SenderProbe {
 public:
  enum class Verdict : std::uint8_t {
    pending,
    waits,
    gone,
    silent,  ///< it has neither acknowledged nor refused the bytes in time
  };

  /// Call it at once, and then at each tick while the verdict is pending. All earlier responses must be written.
  Verdict step(ByteStream& stream);
  bool has_found_sender() const { return has_found_sender_; }
  /// Returns how many bytes of the next response are already sent, and forgets them.
  std::size_t take_sent() { return std::exchange(sent_, 0); }

 private:
  std::uint8_t sent_ = 0;
  std::uint8_t steps_ = 0;
  bool has_found_sender_ = false;
};

}  // namespace muster::net

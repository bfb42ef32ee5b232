#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "server/core/base/time.hpp"

namespace muster::core {

/// Decides which requests a cut-off node fails, so that their clients go to other nodes. It is for clients that cannot
/// be told of an isolation, and leave a node only after a failure.
///
/// The node cannot know whether a client reaches another node. So it fails a client only as often as a move needs, and
/// serves one that comes back: for `first_stay` requests, and `stay_growth` times as long after each further return.
/// It asks again at all because a balancer may have led the client back by chance.
///
/// Apply a renewal before you fail it, and close the connection after a failure. Belongs to one loop.
class SendAway {
 public:
  /// Further clients are served. Each takes about 100 bytes, until the isolation ends.
  static constexpr std::size_t clients_max = 200'000;
  /// Lowers that number, so that the clients take at most this much memory.
  void set_bytes_max(std::size_t bytes);
  /// At that limit, clients are forgotten that have not come for this long.
  static constexpr Monotonic client_memory{std::chrono::minutes(10)};
  static constexpr std::uint32_t first_stay = 4;
  static constexpr std::uint32_t stay_growth = 4;
  /// Some clients try the same node once more before the next one. So one read within this time after a failure fails
  /// too. A client that has tried another node in vain returns after its connect timeout, which is 5 s at Netflix.
  static constexpr Monotonic retry_time{std::chrono::seconds(4)};
  /// A connection that opens within this time after another was closed counts as the return of its client.
  static constexpr Monotonic reconnect_time{std::chrono::seconds(10)};
  static constexpr Monotonic roamer_wait_max{std::chrono::minutes(1)};

  struct Situation {
    bool isolated = false;   ///< see Membership::announces_isolation()
    std::size_t peers = 0;   ///< the number of expected other nodes
    std::size_t silent = 0;  ///< those of them that are not reachable, and whose ports do not refuse connections
    bool behind = false;     ///< the node cannot keep up with its work, so the silence may be its own fault
  };

  /// A hash of what tells a client from others.
  enum class Client : std::uint64_t {};
  /// Pass its address, and the instance that it renews, or its program and the list that it reads.
  static Client client(std::initializer_list<std::string_view> names);

  /// How long a client is left alone: in requests, or in seconds for closes_connection().
  struct Stay {
    std::uint32_t length = 0;
    std::uint32_t used = 0;
  };
  /// Keep one with each connection. It tells apart the readers that share an address.
  struct Reader {
    bool has_read = false;
    Stay stay;
  };

  void set(const Situation& situation);
  /// Whether clients are sent away: the silent peers are enough to form a part of the cluster that is not isolated.
  /// Otherwise all functions below return false, so a request need not compute its Client.
  bool active() const { return active_; }

  /// For a client that stays with a node until that fails. Its next renewal counts as the retry, however late it is.
  bool fails_renewal(Client client, Monotonic now);
  /// For a list that such a client reads again and again. `has_list` is true if the request shows that the client has
  /// read before, as one for changes does. Without that, the first read of a connection fails only as a retry.
  bool fails_read(Client client, Reader& reader, bool has_list, Monotonic now);
  /// Call it in place of fails_read() while not active().
  void note_read(Reader& reader) const { reader = {true, isolated_ ? reader.stay : Stay{}}; }

  /// For a client that comes every `period`, chooses any node each time, and tries the next after a failure. Its return
  /// proves nothing, so it is failed until it has tried three times at once, or six times without missing a period.
  /// In a split it does neither, as it waits for the other nodes. So it is also served if `content`, a hash of the
  /// list that it reads, is new to it, and after `roamer_wait_max`.
  bool fails_roamer(Client client, Monotonic period, std::optional<std::uint64_t> content, Monotonic now);

  /// For a client that keeps one connection, and goes to its next node when that ends. Call it when one opens.
  Stay stay_of_connection(Client client, Monotonic now) const;
  /// Call it from time to time for each such connection, with its Stay and its age.
  bool closes_connection(Client client, Stay stay, Monotonic age, Monotonic now);

  /// How often a client was sent away since the start. Retries do not count.
  std::uint64_t sent_away() const { return sent_away_; }
  std::size_t remembered() const { return clients_.size(); }

 private:
  struct Known {
    Stay stay;
    Monotonic seen{0};
    Monotonic failed{0};        ///< when it was last sent away
    std::uint32_t retries = 0;  ///< that are still to fail
    // Only for fails_roamer():
    std::uint32_t urgency = 0;
    bool is_failing = false;
    Monotonic served{0};
    std::optional<std::uint64_t> content;  ///< with which it was served last
  };

  /// Null at the limit.
  Known* remember(Client client, Monotonic now);
  static bool is_urgent(Known& known, Monotonic away, Monotonic period);
  bool fails_after(Stay& stay, Known& known, Monotonic now);

  std::size_t clients_max_ = clients_max;
  bool isolated_ = false;
  bool active_ = false;
  std::unordered_map<Client, Known> clients_;
  Monotonic next_sweep_{0};
  std::uint64_t sent_away_ = 0;
};

}  // namespace muster::core

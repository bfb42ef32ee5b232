// Goal: when connections or memory run out, the network that uses the most loses some. Method: the test passes lists of
// shares.
#include <catch2/catch.hpp>

#include <string>
#include <vector>

#include "server/net/overload/fair_share.hpp"

namespace muster {

using net::Share;
using std::chrono::milliseconds;

namespace {

std::uint64_t network(const char* address) {
  return net::network_of(boost::asio::ip::make_address(address));
}

/// The positions of the entries that are removed, in that order.
std::vector<std::size_t> gone(const std::vector<Share>& shares, std::size_t wanted) {
  std::vector<std::size_t> out;
  for (const Share& share : net::shares_to_free(shares, wanted))
    for (std::size_t i = 0; i < shares.size(); ++i)
      if (shares[i].network == share.network && shares[i].last_active == share.last_active) out.push_back(i);
  return out;
}

Share share(std::uint64_t network, int last_active, std::size_t size = 1, bool busy = false) {
  return {.session = nullptr, .network = network, .size = size, .last_active = milliseconds(last_active), .busy = busy};
}

}  // namespace

TEST_CASE("a host counts as one network, however many addresses it has", "[net]") {
  CHECK(network("10.0.0.1") != network("10.0.0.2"));
  CHECK(network("10.0.0.1") == network("::ffff:10.0.0.1"));
  CHECK(network("2001:db8:1:2::1") == network("2001:db8:1:2:ffff:ffff:ffff:ffff"));
  CHECK(network("2001:db8:1:2::1") != network("2001:db8:1:3::1"));
  CHECK(network("127.0.0.1") == network("127.255.0.3"));
  CHECK(network("127.0.0.1") == network("::1"));
}

TEST_CASE("the network with the most loses first, beginning with its longest idle entry", "[net]") {
  const std::vector<Share> shares = {share(1, 10), share(2, 11), share(2, 90),
                                     share(2, 12), share(3, 13), share(3, 14)};
  CHECK(gone(shares, 1) == std::vector<std::size_t>{1});
  // Now networks 2 and 3 have two entries each.
  CHECK(gone(shares, 3) == std::vector<std::size_t>{1, 3, 4});
  CHECK(gone(shares, 4) == std::vector<std::size_t>{1, 3, 4, 0});
  CHECK(gone(shares, 100).size() == shares.size());
  CHECK(gone({}, 1).empty());
}

TEST_CASE("total size counts, not the number of entries", "[net]") {
  const std::vector<Share> shares = {share(1, 10, 5), share(1, 11, 5), share(1, 12, 5), share(2, 99, 100),
                                     share(3, 1, 0)};
  CHECK(gone(shares, 1) == std::vector<std::size_t>{3});
  CHECK(gone(shares, 101) == std::vector<std::size_t>{3, 0});
  CHECK(gone(shares, 1000) == std::vector<std::size_t>{3, 0, 1, 2});
}

TEST_CASE("busy entries are not removed, but count for their network", "[net]") {
  const std::vector<Share> shares = {share(1, 10), share(1, 20, 1, true), share(1, 30, 1, true), share(2, 1),
                                     share(2, 2)};
  CHECK(gone(shares, 1) == std::vector<std::size_t>{0});
  CHECK(gone(shares, 100) == std::vector<std::size_t>{0, 3, 4});
}

}  // namespace muster

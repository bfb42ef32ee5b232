// Goal: a node understands why a node of an earlier release has closed a link. Method: the literal texts that releases
// send.
#include "server/net/peers/end_cause.hpp"

#include <catch2/catch.hpp>

namespace muster::net {

TEST_CASE("the close frames of earlier releases have their causes") {
  const auto [text, cause, left] = GENERATE(table<std::string, EndCause, bool>({
      {"the node is shutting down", EndCause::shutting_down, true},
      {"the node was removed from the list of peers", EndCause::removed_from_list, true},
      {"both nodes have a link already", EndCause::linked_already, false},
      {"10.0.0.4:8761 is not in cluster.peers of the called node: add it there, or set cluster.secret on all nodes",
       EndCause::caller_not_listed, false},
      {"its cluster.secret differs", EndCause::secret_refused, false},
      {"its cluster.secret differs, or a proxy between the nodes ends TLS", EndCause::secret_refused, false},
      {"refused: the clock of node 10.0.0.4:8761 is 3 days ahead of this node's", EndCause::message_refused, false},
      {"the node has restarted", EndCause::other, false},
      {"", EndCause::other, false},
  }));
  INFO(text);
  CHECK(cause_in_close_frame(text) == cause);
  CHECK(has_left(cause) == left);
}

}  // namespace muster::net

#include "server/net/peers/status.hpp"

namespace muster::net {

const char* to_string(PeerState state) {
  switch (state) {
    case PeerState::connecting:
      return "connecting";
    case PeerState::connected:
      return "connected";
    case PeerState::refused:
      return "refused";
    case PeerState::ourselves:
      return "ourselves";
    case PeerState::unavailable:
      return "unavailable";
    case PeerState::unresolved:
      return "unresolved";
    case PeerState::invalid:
      return "invalid";
  }
  return "";
}

const char* to_string(RefusalCause cause) {
  switch (cause) {
    case RefusalCause::unlisted:
      return "unlisted";
    case RefusalCause::secret:
      return "secret";
    case RefusalCause::cluster:
      return "cluster";
    case RefusalCause::copy:
      return "copy";
    case RefusalCause::protocol:
      return "protocol";
    case RefusalCause::greeting:
      return "greeting";
    case RefusalCause::room:
      return "room";
    case RefusalCause::message:
      return "message";
    case RefusalCause::network:
      return "network";
    case RefusalCause::other_side:
      return "other_side";
    case RefusalCause::other:
      return "other";
  }
  return "";
}

}  // namespace muster::net

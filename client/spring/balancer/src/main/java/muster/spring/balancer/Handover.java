package muster.spring.balancer;

import java.net.URI;
import java.util.Map;

/**
 * Passes the {@link Attempts} of a request from the balancer to the adapter of its HTTP client. Spring tells the
 * balancer of the chosen instance right before it calls the client, on the same thread.
 */
final class Handover {
  /** A request has this attribute if an adapter reports on it. The value is its last Attempts, or else true. */
  static final String TAKEN = Handover.class.getName() + ".taken";
  /** Only for the MVC gateway, whose circuit breaker runs the rest of a route on another thread. */
  static final String OFFERED = Handover.class.getName() + ".offered";
  private static final String OF_MVC_GATEWAY = "GatewayServerMvc.gatewayRequestUrl";
  private static final ThreadLocal<Attempts> OFFER = new ThreadLocal<>();

  private Handover() {}

  static void offer(Attempts attempts) {
    OFFER.set(attempts);
    Map<String, Object> attributes = Requests.attributes(attempts.request);
    if (attributes.containsKey(OF_MVC_GATEWAY)) {
      attributes.put(OFFERED, attempts);
    }
  }

  static boolean hasOffer() {
    return OFFER.get() != null;
  }

  /** Lets go of an offer that no adapter has taken. */
  static void withdraw() {
    OFFER.remove();
  }

  /** Null unless muster's balancer has just chosen the host of this URI. */
  static Attempts take(URI uri) {
    Attempts attempts = OFFER.get();
    OFFER.remove();
    if (attempts == null || !attempts.lastInstance().isHostOf(uri)) {
      return null;
    }
    Map<String, Object> attributes = Requests.attributes(attempts.request);
    if (attributes.get(TAKEN) != Boolean.TRUE) { // WebClient's attributes are read-only, so its adapter has set that
      attributes.put(TAKEN, attempts);
    }
    return attempts;
  }
}

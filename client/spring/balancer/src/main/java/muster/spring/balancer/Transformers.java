package muster.spring.balancer;

import java.util.List;

/**
 * An application's transformer can fit a request to its instance, as with a path or a signature. Such a request must
 * not move. Spring's own transformers add nothing that an instance depends on.
 */
final class Transformers {
  private Transformers() {}

  static boolean areOwnIn(Object balancingClient) {
    return Fields.read(balancingClient, "transformers") instanceof List<?> all
        && all.stream().anyMatch(one -> !one.getClass().getName().startsWith("org.springframework.cloud."));
  }
}

package muster.spring.balancer;

import java.util.function.BooleanSupplier;

/**
 * Learns what the balancers see of their calls. A service and an id are those at the nodes. The methods run on the
 * threads of the calls, without a balancer's lock, and must not block. It is public only for the starter.
 */
public interface CallListener {
  CallListener NONE = new CallListener() {};

  /** An attempt has ended at a service that has a split. The version is null for the group of all other versions. */
  default void ended(String service, String version, boolean hasFailed) {}

  /** An instance was ejected. Once {@code isAvoided} is false, it stays so. Any thread may ask it. */
  default void ejected(String service, String id, BooleanSupplier isAvoided) {}
}

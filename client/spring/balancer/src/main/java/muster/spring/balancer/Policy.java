package muster.spring.balancer;

/** Decides which instance gets a call. client/CONTRACT.md defines the policies. */
enum Policy {
  AUTOMATIC,
  CONSISTENT_HASH,
  // No setting chooses the rest. The shared cases of ejection make their picks with them.
  LEAST_ACTIVE,
  ROUND_ROBIN,
  RANDOM
}

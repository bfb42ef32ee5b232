package muster.spring.balancer;

/** Decides which instance gets a call. client/CONTRACT.md defines the policies. */
enum Policy {
  AUTOMATIC, CONSISTENT_HASH, LEAST_ACTIVE, ADAPTIVE, ROUND_ROBIN, RANDOM
}

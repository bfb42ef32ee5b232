package muster.spring.balancer;

/** How the instance for a call is chosen. Only consistent_hash has a slot. */
record Choice(Policy policy, int slot) {
  static Choice of(Policy policy) {
    return new Choice(policy, InstanceState.NO_SLOT);
  }

  static Choice ofKey(String key) {
    return new Choice(Policy.CONSISTENT_HASH, Owners.slotOf(key));
  }
}

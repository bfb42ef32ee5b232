package muster.spring.lifecycle;

/** Where the instance is in its life. A stage can hide an instance, but never overrules its own status or health. */
enum Stage {
  /** Not ready yet. */
  STARTING,
  SERVING,
  /** Has been ready, and refuses traffic now. */
  REFUSING,
  /** Shuts down, and stays listed until another instance can take its calls. Its metadata has {@link #MARK}. */
  HANDING_OVER,
  /** Shuts down, and has left the lists. */
  LEFT;

  /** Keeps instances that stop together from taking each other for successors. */
  static final String MARK = "muster-stopping";

  boolean isListed() {
    return this == SERVING || this == HANDING_OVER;
  }

  boolean isStopping() {
    return this == HANDING_OVER || this == LEFT;
  }
}

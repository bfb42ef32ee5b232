package muster.spring.balancer;

import muster.spring.balancer.Attempt.Stage;

/**
 * Whether the reactive clients of one service tell when they begin to write a request. An application's filter or own
 * connector can lose that hook, and a request that was sent would then look unsent. Thread-safe.
 */
final class WriteHooks {
  private volatile boolean hasWorked;
  private volatile boolean hasFailed;

  /** The stage of a new attempt. */
  Stage firstStage() {
    return hasWorked && !hasFailed ? Stage.UNSENT : Stage.UNKNOWN;
  }

  /** Call it for an attempt that has got a response. */
  void learnFrom(Attempt attempt) {
    if (!attempt.hasBegunWriting()) {
      hasFailed = true;
    } else if (!hasWorked) {
      hasWorked = true;
    }
  }
}

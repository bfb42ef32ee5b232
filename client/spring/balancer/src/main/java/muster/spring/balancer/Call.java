package muster.spring.balancer;

/** A call in flight, which measures its instance. The balancer's lock guards it. */
final class Call {
  static final int SWITCHING_PROTOCOLS = 101;
  static final int NO_STATUS = 0;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int UNAVAILABLE = 503;
  /** A call that is cancelled after so many times the usual length lowers the share of its instance. */
  private static final double LATE_FACTOR = 1.5;
  /** After so many times, it is a timeout. */
  private static final double OVERDUE_FACTOR = 5;

  final InstanceState target;
  final int slot;
  private final ServiceTraffic service;
  private final long began;
  private int status = NO_STATUS;
  private boolean hasEnded;

  Call(InstanceState target, int slot, ServiceTraffic service, long now) {
    this.target = target;
    this.slot = slot;
    this.service = service;
    this.began = now;
    target.traffic.begin(now);
  }

  boolean hasEnded() {
    return hasEnded;
  }

  boolean wasThrottled() {
    return status == TOO_MANY_REQUESTS;
  }

  /** Only the first status counts, and a 429 after a 101. A 101 begins a stream without a measurement. */
  void respond(int newStatus, long now) {
    boolean refusesStream = status == SWITCHING_PROTOCOLS && newStatus == TOO_MANY_REQUESTS;
    if (hasEnded || (status != NO_STATUS && !refusesStream)) {
      return;
    }
    if (!refusesStream) {
      target.traffic.stopWaiting();
    }
    status = newStatus < 200 ? SWITCHING_PROTOCOLS : newStatus;
    if (status != SWITCHING_PROTOCOLS) {
      measure(now);
    }
  }

  /** Returns the outcome that counts, which is a timeout for a cancellation that was long overdue. */
  Outcome end(Outcome outcome, long now) {
    hasEnded = true;
    target.traffic.inFlight--;
    if (status != NO_STATUS) {
      return outcome == Outcome.SUCCESS && status >= 400 ? Outcome.REJECTED : outcome;
    }
    target.traffic.stopWaiting();
    if (outcome == Outcome.SUCCESS) {
      measure(now);
    } else if (outcome == Outcome.CANCELLED && service.length.count() > 0) {
      double excess = Traffic.logLength(now - began) - service.length.value();
      if (excess > Math.log(OVERDUE_FACTOR)) {
        return Outcome.TIMEOUT;
      }
      if (excess > Math.log(LATE_FACTOR)) {
        target.traffic.addResult(true, now);
      }
    }
    return outcome;
  }

  private void measure(long now) {
    target.traffic.unanswered = 0;
    if (status == TOO_MANY_REQUESTS || status == UNAVAILABLE) {
      service.addRefusal(now);
    } else if (status < 400) { // a quick refusal says nothing about speed
      double length = Traffic.logLength(now - began);
      target.traffic.addLength(length, now);
      service.addLength(length);
    }
  }
}

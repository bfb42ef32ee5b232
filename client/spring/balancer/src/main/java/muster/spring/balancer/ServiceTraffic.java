package muster.spring.balancer;

import java.util.concurrent.TimeUnit;

/** The calls to all instances of a service. Lengths are those of {@link Traffic#logLength}. */
final class ServiceTraffic {
  private static final long REFUSAL_MEMORY = TimeUnit.MINUTES.toNanos(10);
  private static final long FRESH_REFUSAL = TimeUnit.SECONDS.toNanos(2);

  final Mean length = new Mean(Traffic.CALLS_REMEMBERED);
  private double longest;
  private long limitUntil;

  void addLength(double logLength) {
    length.add(logLength);
    longest = Math.max(logLength, longest - 1.0 / Traffic.CALLS_REMEMBERED);
  }

  /** Records a 429 or 503, which shows that the service is at its limit. */
  void addRefusal(long now) {
    limitUntil = now + REFUSAL_MEMORY;
  }

  boolean isAtLimit(long now) {
    return now < limitUntil;
  }

  boolean hasJustRefused(long now) {
    return isAtLimit(now + REFUSAL_MEMORY - FRESH_REFUSAL);
  }

  /** The length of the longest recent call. */
  double longest() {
    return longest;
  }
}

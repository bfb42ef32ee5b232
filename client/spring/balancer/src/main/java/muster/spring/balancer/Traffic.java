package muster.spring.balancer;

import java.util.concurrent.TimeUnit;

/** The calls to one instance, from which {@link Evidence} concludes. Times are nanoseconds of the balancer's clock. */
final class Traffic {
  static final int CALLS_REMEMBERED = 200;
  static final double LN_2 = Math.log(2);
  private static final long FAILURE_MEMORY = TimeUnit.MINUTES.toNanos(1);
  /** A call to an instance that has slowed counts as this much above the base, so an overload stays unusual. */
  private static final double BASE_RISE = 0.1;

  /** The {@link #logLength} of calls, until the head of the response. */
  final Mean length = new Mean(20);
  /** The same over many more calls. */
  final Mean base = new Mean(2000);
  /** How many calls were waiting at its turns of the policy automatic. */
  final Mean crowd = new Mean(20);
  /** 1 for a failure, a 429 or a late cancellation, and 0 for each other call. */
  final Mean failures = new Mean(CALLS_REMEMBERED);

  int inFlight;
  /** The calls in flight that have no response yet. The others are streams. */
  int waiting;
  /** The waiting calls that began since the last response, the first of them at `silentSince`. */
  int unanswered;
  long silentSince;
  double lastLength;
  long measuredAt;
  long failingUntil;
  /** When the last call that counts ended, and whether it failed or was rejected. */
  long endedAt;
  boolean refused;

  /** With logarithms, a rare long call hardly moves a mean. */
  static double logLength(long nanos) {
    return Math.log(nanos / 1e6 + 0.1);
  }

  long failedAt() {
    return failingUntil - FAILURE_MEMORY;
  }

  void begin(long now) {
    if (unanswered == 0) {
      silentSince = now;
    }
    inFlight++;
    waiting++;
    unanswered++;
  }

  void stopWaiting() {
    waiting--;
    unanswered = Math.min(unanswered, waiting);
  }

  void addResult(boolean bad, long now) {
    failures.add(bad ? 1 : 0);
    if (bad) {
      failingUntil = now + FAILURE_MEMORY;
    }
  }

  void addLength(double logLength, long now) {
    boolean hasSlowed = length.value() > base.value() + LN_2;
    base.add(hasSlowed ? base.value() + BASE_RISE : logLength);
    length.add(logLength);
    lastLength = logLength;
    measuredAt = now;
  }
}

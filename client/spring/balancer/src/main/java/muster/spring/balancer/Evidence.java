package muster.spring.balancer;

import static muster.spring.balancer.Traffic.LN_2;

/**
 * Decides whether a call should leave the instance that is first in line for a second one. The reasons for the formulas
 * are in client/cpp/src/balance/evidence.hpp.
 */
record Evidence(ServiceTraffic service, long now) {
  /** Evidence that no call renews counts e times less after this time. */
  private static final double FADE_NANOS = 4e9;
  private static final double HARM_MAX = 8;
  private static final double CROWD_HARM_MAX = 3;
  private static final double HARMLESS_MS = 5;
  /** Stands for the usual length of an instance with few calls. */
  private static final double FIRST_CALL_MS = 200;
  private static final int MANY_CALLS = 5;
  private static final double CANARY_WEIGHT_RATIO = 4;
  /** A little above a tenth, so that rounding does not decide. */
  private static final double STRAINED_FAILURE_RATE = 0.1001;
  /** These calls leave a healthy zone. */
  private static final double SCOUTING_SHARE = 0.02;
  private static final double SCOUTING_MEMORY_NANOS = 60e9;

  /** Keeps calls from an instance that refuses them at once, and so only seems idle. */
  static boolean mayMove(InstanceState first, InstanceState second) {
    return first.traffic.refused || !second.traffic.refused;
  }

  /** Compares two counts of calls. With a cost of 0.5, the first instance must be more than twice as busy. */
  static boolean isBusier(InstanceState first, int own, InstanceState second, int other, double cost) {
    double greater = Math.max(first.weight, second.weight);
    double margin = Math.abs(first.weight - second.weight);
    return cost * (own * second.weight + greater) > other * first.weight + greater + margin;
  }

  /** A strained instance takes another's calls only while, for its weight, at most half as many wait for it. */
  static boolean wouldOverload(InstanceState first, InstanceState second) {
    Traffic other = second.traffic;
    if (2 * other.waiting * first.weight <= first.traffic.waiting * second.weight) {
      return false;
    }
    return other.failures.value() > STRAINED_FAILURE_RATE || slowerBy(other.length.value(), other.base.value()) > LN_2;
  }

  /** The part that is left of evidence from that time. */
  static double leftAfter(long since, long now) {
    return Math.exp((since - now) / FADE_NANOS);
  }

  boolean isAtLimit() {
    return service.isAtLimit(now);
  }

  /** False if the harm is not above 0, whatever the second instance is. */
  boolean isSuspect(Traffic first) {
    return now < first.failingUntil || isSilent(first) || isCrowded(first) || slowness(first) > 0;
  }

  /** For the policy automatic: the first instance keeps exp(-harm) of its turns. */
  double harm(InstanceState first, InstanceState second) {
    if (wouldOverload(first, second)) {
      return 0;
    }
    Traffic own = first.traffic;
    double failed = failing(own, second.traffic.failures);
    if (isAtLimit()) {
      failed = Math.min(failed, HARM_MAX * own.failures.value());
    }
    return pile(first, second) - trouble(second, first) + failed + delay(first, second);
  }

  /** For those who want the quickest: the logarithm of how many times worse the first instance is. */
  double difference(InstanceState first, InstanceState second) {
    double slower = excessLength(first.traffic) - excessLength(second.traffic);
    double counted = Math.max(0, Math.abs(slower) - Math.abs(Math.log(first.weight / second.weight)));
    return trouble(first, second) - trouble(second, first) + Math.copySign(counted, slower);
  }

  /** How many calls may leave the caller's zone, of those that find its instance busier than the second one. */
  double leavingShare(InstanceState first, InstanceState second) {
    Traffic own = first.traffic;
    Traffic other = second.traffic;
    if (hangs(first, second) || failsMore(own, other)) {
      return 1;
    }
    double left = Math.exp((other.measuredAt - now) / SCOUTING_MEMORY_NANOS);
    double trust = other.length.count() / (other.length.count() + 1.0) * left;
    double expected = own.base.value() + (other.length.value() - own.base.value()) * trust;
    return Math.min(SCOUTING_SHARE * Math.exp(4 * Math.max(slowerBy(nextLength(own), expected), 0)), 1);
  }

  private boolean hangs(InstanceState first, InstanceState second) {
    double silentMs = (now - first.traffic.silentSince) / 1e6;
    return pile(first, second) > 0 && silentMs * first.traffic.unanswered > 2 * Math.exp(service.longest());
  }

  private boolean failsMore(Traffic own, Traffic other) {
    double tolerated = service.hasJustRefused(now) ? 0 : STRAINED_FAILURE_RATE;
    return own.failures.value() > other.failures.value() + tolerated || failing(own, other.failures) > 0;
  }

  private double nextLength(Traffic traffic) {
    double mean = traffic.length.value();
    if (2 * traffic.unanswered > traffic.waiting) { // a burst begins
      return Math.min(mean, service.length.value());
    }
    boolean queueGrows = traffic.waiting > 1.5 * traffic.crowd.value() + 2;
    return queueGrows ? Math.max(mean, traffic.lastLength) : mean;
  }

  private double delay(InstanceState first, InstanceState second) {
    Traffic own = first.traffic;
    Traffic other = second.traffic;
    double ratio = first.weight / second.weight;
    double delay = 0;
    if (own.length.count() > 0) {
      delay = Math.min(slowness(own) - slowness(other), HARM_MAX) * leftAfter(own.measuredAt, now);
    }
    if (isCrowded(own)) {
      delay += limited(2 * (own.waiting - (other.waiting + 1) * ratio), CROWD_HARM_MAX);
    }
    boolean isRisk = isAtLimit() || ratio > CANARY_WEIGHT_RATIO || other.length.count() < MANY_CALLS;
    boolean hasRoom = !isRisk && other.unanswered * ratio <= own.unanswered + 1;
    return hasRoom ? delay : Math.min(delay, 0);
  }

  private double trouble(InstanceState first, InstanceState second) {
    return failing(first.traffic, second.traffic.failures) + pile(first, second);
  }

  private double pile(InstanceState first, InstanceState second) {
    if (!isSilent(first.traffic)) {
      return 0;
    }
    double part = Math.min((double) (now - second.traffic.silentSince) / (now - first.traffic.silentSince), 1);
    double tolerated = (1 + second.traffic.unanswered * part) * first.weight / second.weight;
    return 2 * Math.max(0, first.traffic.unanswered - tolerated);
  }

  private double failing(Traffic traffic, Mean other) {
    double calls = traffic.failures.count();
    double failures = traffic.failures.total() - 1;
    if (failures <= other.value() * calls || other.count() == 0) {
      return 0;
    }
    double rate = (failures + other.total()) / (calls + other.count());
    double deviation = Math.sqrt(rate * (1 - rate) * (1 / calls + 1 / other.count()));
    double deviations = (failures / calls - other.value()) / deviation;
    return limited(4 * (deviations - 3), HARM_MAX) * leftAfter(traffic.failedAt(), now);
  }

  private boolean isSilent(Traffic traffic) {
    if (traffic.unanswered < 2) {
      return false;
    }
    double usualMs = traffic.length.count() >= MANY_CALLS ? Math.exp(traffic.length.value()) : FIRST_CALL_MS;
    double silentMs = (now - traffic.silentSince) / 1e6;
    return silentMs > usualMs + HARMLESS_MS && (!isAtLimit() || silentMs > Math.exp(service.longest()));
  }

  private double slowness(Traffic traffic) {
    if (traffic.length.count() < MANY_CALLS || traffic.length.value() < service.length.value() + LN_2) {
      return 0;
    }
    double last = traffic.lastLength;
    if (traffic.unanswered > 0) {
      last = Math.max(last, Traffic.logLength(now - traffic.silentSince));
    }
    return Math.max(0, 4 * (slowerBy(Math.min(traffic.length.value(), last), service.length.value()) - LN_2));
  }

  private double excessLength(Traffic traffic) {
    double count = traffic.length.count();
    return (traffic.length.value() - service.length.value()) * count / (count + 1) * leftAfter(traffic.measuredAt, now);
  }

  private static double slowerBy(double length, double other) {
    return Math.log((Math.exp(length) + HARMLESS_MS) / (Math.exp(other) + HARMLESS_MS));
  }

  private static boolean isCrowded(Traffic traffic) {
    return traffic.waiting > traffic.crowd.value() + 1 && traffic.length.count() > 0;
  }

  private static double limited(double harm, double limit) {
    return Math.min(Math.max(harm, 0), limit);
  }
}

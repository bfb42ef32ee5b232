package muster.spring.balancer;

import java.util.List;
import java.util.function.DoubleSupplier;

/**
 * Keeps an instance out of use for a while, if its calls fail and those to the others do not. It judges over the whole
 * service, whatever Spring offers for a call. The balancer's lock guards it.
 */
final class Ejections {
  /** Failures in a row eject only if they are less likely than this at an instance that works. */
  private static final double CHANCE_MAX = 1e-5;

  /** The failures in a row of one instance, and its ejection. */
  static final class State {
    private int failures;
    private long firstFailureAt;
    /** Of the last ejection in this row, before the jitter; 0 if there was none. */
    private long length;
    private long until;
    /** It is in use until then, since all others failed too. */
    private boolean spared;

    boolean lasts(long now) {
      return until > now && !spared;
    }

    long until() {
      return until;
    }
  }

  private final int failuresToEject;
  private final long firstLength;
  private final long longest;
  private final DoubleSupplier random;
  private final Runnable onChange;
  private List<InstanceState> candidates = List.of();

  Ejections(BalancerProperties settings, DoubleSupplier random, Runnable onChange) {
    this.failuresToEject = settings.ejectAfter();
    this.firstLength = settings.eject().toNanos();
    this.longest = settings.ejectMax().toNanos();
    this.random = random;
    this.onChange = onChange;
  }

  void setCandidates(List<InstanceState> candidates, long now) {
    this.candidates = candidates;
    spareIfAllFail(now);
  }

  /** Records whether a call has failed, and returns whether that ejects its instance. */
  boolean judge(InstanceState target, boolean failed, long now) {
    if (!target.isListed || (target.ejection != null && target.ejection.until > now)) {
      return false;
    }
    if (!failed) {
      target.ejection = null;
      return false;
    }
    if (target.ejection == null) {
      target.ejection = new State();
    }
    State state = target.ejection;
    if (++state.failures == 1) {
      state.firstFailureAt = now;
    }
    if (state.failures >= failuresToEject) {
      if (standsOut(state, now)) {
        eject(state, target.endpoint.share(), now);
      }
      spareIfAllFail(now);
    }
    return target.isEjected(now);
  }

  /** Whether its ejection with this end lasts, or has just ended without a success since. */
  boolean isAvoided(InstanceState target, long until, long now) {
    return target.isListed && target.ejection != null && target.ejection.until == until && now < until + firstLength;
  }

  /** Whether it is ejected, or has failed at least so many times in a row, and recently. */
  private boolean isOut(InstanceState target, int failures, long now) {
    State state = target.ejection;
    return state != null
        && (state.lasts(now) || (state.failures >= failures && now - target.traffic.endedAt < firstLength));
  }

  /** Whether other instances work, and hardly ever have such a row of failures. */
  private boolean standsOut(State suspect, long now) {
    int out = 0;
    boolean succeeded = false;
    double calls = 0;
    double failures = 0;
    for (InstanceState one : candidates) {
      if (isOut(one, 1, now)) {
        out++;
      } else if (one.ejection == null || one.ejection.failures == 0) {
        succeeded |= one.traffic.endedAt > suspect.firstFailureAt;
        calls += one.traffic.failures.count();
        failures += one.traffic.failures.total() * Evidence.leftAfter(one.traffic.failedAt(), now);
      }
    }
    boolean othersWork = 2 * out <= candidates.size() || succeeded;
    return othersWork && Math.pow(failures / (calls + 1), suspect.failures) <= CHANCE_MAX;
  }

  /** The nodes can judge a guarded version only by calls that fail, so it returns soon, and for a whole row of them. */
  private void eject(State state, Share share, long now) {
    boolean isGuarded = share != null && share.isGuarded();
    state.length = Math.min(state.length == 0 || isGuarded ? firstLength : 2 * state.length, longest);
    state.failures = isGuarded ? 0 : failuresToEject - 1;
    state.spared = false;
    state.until = now + Math.round(state.length * (0.8 + 0.4 * random.getAsDouble()));
    onChange.run();
  }

  /** If all fail, probably the whole service is overloaded. Then all are used, and none is ejected for a while. */
  private void spareIfAllFail(long now) {
    if (candidates.stream().allMatch(one -> isOut(one, failuresToEject, now))) {
      for (InstanceState one : candidates) {
        one.ejection = new State();
        one.ejection.until = now + 2 * firstLength;
        one.ejection.spared = true;
      }
      onChange.run();
    }
  }
}

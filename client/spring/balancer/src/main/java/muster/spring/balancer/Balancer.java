package muster.spring.balancer;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Picks among the instances of one service, and learns from their calls, by the rules of client/CONTRACT.md. It knows
 * nothing of Spring's clients. Thread-safe: its lock guards all that it owns.
 */
final class Balancer {
  private static final int WARM_UP_STEPS = 10;

  final ServiceTraffic service = new ServiceTraffic();
  private final String zone;
  private final long warmUpStep;
  private final LongSupplier clock;
  private final DoubleSupplier random;
  private final BiConsumer<InstanceKey, Duration> onEjection;
  private final Policies policies;
  private final Ejections ejections;
  private final AtomicLong lastPickAt = new AtomicLong();
  private Map<InstanceKey, InstanceState> targets = Map.of();
  private List<InstanceState> sorted = List.of();
  /** Changes with the list, the weights and the ejections. */
  private long version;
  private long nextWeighing = Long.MAX_VALUE;

  /** The clock gives nanoseconds from 0, and `random` numbers from 0 to below 1. `onEjection` runs without the lock. */
  Balancer(BalancerProperties settings, LongSupplier clock, DoubleSupplier random,
      BiConsumer<InstanceKey, Duration> onEjection) {
    this.zone = settings.zone();
    this.warmUpStep = settings.warmUp().toNanos() / WARM_UP_STEPS;
    this.clock = clock;
    this.random = random;
    this.onEjection = onEjection;
    this.policies = new Policies(random);
    this.ejections = new Ejections(settings, random, () -> version++);
  }

  /** Sets the instances of the whole service. It keeps what it knows about those processes, and forgets the others. */
  synchronized void update(Collection<Endpoint> endpoints) {
    long now = clock.getAsLong();
    // The first instances need no warm-up, since no others could take their calls.
    long warmUpBegan = targets.isEmpty() ? InstanceState.NO_WARM_UP : now;
    sorted.forEach(one -> one.isListed = false);
    Map<InstanceKey, InstanceState> listed = new HashMap<>();
    for (Endpoint endpoint : endpoints) {
      InstanceState target = targets.get(endpoint.key());
      if (target == null || target.endpoint.incarnation() != endpoint.incarnation()) {
        target = new InstanceState(endpoint, warmUpBegan, random.getAsDouble() * endpoint.weight());
      }
      target.endpoint = endpoint;
      target.isListed = true;
      listed.put(endpoint.key(), target);
    }
    targets = listed;
    sorted = listed.values().stream().sorted(Comparator.comparing(InstanceState::key)).toList();
    weigh(now);
    ejections.setCandidates(InstanceState.candidates(sorted), now);
  }

  /** Its first turn is random, so that applications that start together begin with different instances. */
  synchronized Selection select(Set<InstanceKey> keys) {
    return new Selection(keys, (long) (random.getAsDouble() * 0x1p32));
  }

  /** Null if none of the selection is listed. `tried` is the instance that a retry follows, and otherwise null. */
  synchronized InstanceKey pick(Selection among, Choice choice, InstanceKey tried) {
    long now = clock.getAsLong();
    lastPickAt.setOpaque(now);
    if (now >= nextWeighing) {
      weigh(now);
    }
    among.refresh(sorted, version, zone, now);
    Evidence known = new Evidence(service, now);
    return among.usable().isEmpty() ? null : policies.pick(among, choice, tried, known).key();
  }

  long lastPickAt() {
    return lastPickAt.getOpaque();
  }

  /** Null if the instance is not listed. */
  synchronized Call begin(InstanceKey key, Choice choice) {
    InstanceState target = target(key);
    return target == null ? null : new Call(target, choice.slot(), service, clock.getAsLong());
  }

  /** Records the head of the response. */
  synchronized void responded(Call call, int status) {
    call.respond(status, clock.getAsLong());
  }

  /** Only the first outcome of a call counts. */
  void end(Call call, Outcome outcome) {
    Duration ejection;
    synchronized (this) {
      if (call.hasEnded()) {
        return;
      }
      long now = clock.getAsLong();
      ejection = learn(call.target, call.slot, call.end(outcome, now), call.wasThrottled(), now);
    }
    announce(call.target.key(), ejection);
  }

  /** Records the outcome of a call whose length is not known. It ignores an instance that is not listed. */
  void report(InstanceKey key, Outcome outcome) {
    Duration ejection;
    synchronized (this) {
      InstanceState target = target(key);
      ejection = target == null ? null : learn(target, InstanceState.NO_SLOT, outcome, false, clock.getAsLong());
    }
    announce(key, ejection);
  }

  /** Null if the instance is not listed. */
  synchronized InstanceState target(InstanceKey key) {
    return targets.get(key);
  }

  /** Returns the length of the ejection that this outcome begins, or null. */
  private Duration learn(InstanceState target, int slot, Outcome outcome, boolean wasThrottled, long now) {
    if (!outcome.isEvidence()) {
      return null;
    }
    target.traffic.addResult(outcome.isFailure() || wasThrottled, now);
    target.traffic.endedAt = now;
    target.traffic.refused = outcome != Outcome.SUCCESS;
    target.addPoints(outcome);
    if (outcome.isFailure()) {
      policies.noteFailure();
    }
    int badSlot = outcome == Outcome.SERVER_ERROR ? slot : InstanceState.NO_SLOT;
    // One key that always fails would eject each of its owners in turn.
    boolean isSameBadKey = badSlot != InstanceState.NO_SLOT && badSlot == target.badSlot;
    target.badSlot = badSlot;
    boolean ejects = !isSameBadKey && ejections.judge(target, outcome.isFailure(), now);
    return ejects ? Duration.ofNanos(target.ejection.until() - now) : null;
  }

  private void announce(InstanceKey key, Duration ejection) {
    if (ejection != null) {
      onEjection.accept(key, ejection);
    }
  }

  /** Sets the weights of this moment of the warm-up, and when they change next. */
  private void weigh(long now) {
    nextWeighing = Long.MAX_VALUE;
    for (InstanceState one : sorted) {
      one.weight = one.fullWeight();
      if (one.warmUpBegan != InstanceState.NO_WARM_UP && now < one.warmUpBegan + warmUpStep * (WARM_UP_STEPS - 1)) {
        long steps = (now - one.warmUpBegan) / warmUpStep + 1;
        one.weight *= (double) steps / WARM_UP_STEPS;
        nextWeighing = Math.min(nextWeighing, one.warmUpBegan + steps * warmUpStep);
      }
    }
    version++;
  }
}

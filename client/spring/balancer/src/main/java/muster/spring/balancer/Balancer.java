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
  private static final Runnable NO_NEWS = () -> {};

  final ServiceTraffic service = new ServiceTraffic();
  private final String zone;
  private final long warmUpStep;
  private final LongSupplier clock;
  private final DoubleSupplier random;
  private final BiConsumer<InstanceKey, Duration> onEjection;
  private final CallListener listener;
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
      BiConsumer<InstanceKey, Duration> onEjection, CallListener listener) {
    this.zone = settings.zone();
    this.warmUpStep = settings.warmUp().toNanos() / WARM_UP_STEPS;
    this.clock = clock;
    this.random = random;
    this.onEjection = onEjection;
    this.listener = listener;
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
    Runnable announcement;
    synchronized (this) {
      if (call.hasEnded()) {
        return;
      }
      long now = clock.getAsLong();
      announcement = learn(call.target, call.slot, call.end(outcome, now), call.wasThrottled(), now);
    }
    announcement.run();
  }

  /** Records the outcome of a call whose length is not known. It ignores an instance that is not listed. */
  void report(InstanceKey key, Outcome outcome) {
    Runnable announcement;
    synchronized (this) {
      InstanceState target = target(key);
      announcement = target == null ? NO_NEWS : learn(target, InstanceState.NO_SLOT, outcome, false, clock.getAsLong());
    }
    announcement.run();
  }

  /** Null if the instance is not listed. */
  synchronized InstanceState target(InstanceKey key) {
    return targets.get(key);
  }

  /** Returns what tells others of this outcome. Run it without the lock. */
  private Runnable learn(InstanceState target, int slot, Outcome outcome, boolean wasThrottled, long now) {
    if (!outcome.isEvidence()) {
      return NO_NEWS;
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
    return ejects || target.endpoint.share() != null ? announcement(target, outcome, ejects, now) : NO_NEWS;
  }

  private Runnable announcement(InstanceState target, Outcome outcome, boolean ejects, long now) {
    Endpoint endpoint = target.endpoint;
    long until = ejects ? target.ejection.until() : now;
    return () -> {
      if (ejects) {
        onEjection.accept(endpoint.key(), Duration.ofNanos(until - now));
      }
      if (endpoint.service() != null && endpoint.share() != null) {
        listener.ended(endpoint.service(), endpoint.share().version(), outcome.isFailure());
      }
      if (endpoint.service() != null && ejects) {
        listener.ejected(endpoint.service(), endpoint.key().id(), () -> isAvoided(target, until));
      }
    };
  }

  private synchronized boolean isAvoided(InstanceState target, long until) {
    return ejections.isAvoided(target, until, clock.getAsLong());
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

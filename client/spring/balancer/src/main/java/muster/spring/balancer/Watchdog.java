package muster.spring.balancer;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import muster.spring.balancer.Attempt.Stage;
import muster.spring.balancer.Probe.Answer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import reactor.core.scheduler.Schedulers;

/**
 * Ends the attempts at one service whose host has gone without a word, as after a loss of power. TCP would take a
 * quarter of an hour to notice, or for ever if the request was acknowledged. A limit for responses would also end calls
 * that are merely long. So while an attempt waits, this asks whether its host still answers a new connection.
 */
final class Watchdog {
  static final long TICK_MS = 250;
  /** Quicker attempts cause no probe. */
  static final long FIRST_PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);
  /** After a sign of life, the next probe waits so long. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);
  private static final int ROUTE_TESTS_MAX = 10;
  private static final Log LOG = LogFactory.getLog(Watchdog.class);

  /** What is known about the host of attempts that wait. Only the tick uses it, but for `hasResponded`. */
  private static final class Host {
    /** Null during a pause. */
    Probe probe;
    /** When the probe or the pause began. */
    long since;
    volatile boolean hasResponded;
  }

  private final String service;
  private final long connectNanos;
  private final long deadNanos;
  private final LongSupplier clock;
  /** With the time at which each began. */
  private final Map<Attempt, Long> waiting = new ConcurrentHashMap<>();
  private final Map<InstanceKey, Host> hosts = new ConcurrentHashMap<>();
  private final AtomicBoolean isTicking = new AtomicBoolean();
  /** Whether a probe has ever reached the service. If calls go through a proxy, silence may mean nothing. */
  private volatile boolean hasRoute;
  private int routeTests;
  private long nextRouteTest;

  Watchdog(String service, BalancerProperties settings, LongSupplier clock) {
    this.service = service;
    this.connectNanos = orNever(settings.connectTimeout().toNanos());
    this.deadNanos = orNever(settings.deadAfter().toNanos());
    this.clock = clock;
  }

  private static long orNever(long nanos) {
    return nanos == 0 ? Long.MAX_VALUE : nanos;
  }

  void watch(Attempt attempt) {
    if (Math.min(connectNanos, deadNanos) == Long.MAX_VALUE) {
      return;
    }
    waiting.put(attempt, clock.getAsLong());
    if (!hasRoute) {
      testRoute(attempt.instance);
    }
    keepTicking();
  }

  void forget(Attempt attempt, boolean hasResponded) {
    waiting.remove(attempt);
    Host host = hosts.get(attempt.instance);
    if (host != null && hasResponded) {
      host.hasResponded = true;
    }
  }

  /** It must be known before a host dies, since that may be the service's only one. */
  private synchronized void testRoute(InstanceKey instance) {
    long now = clock.getAsLong();
    if (instance.isOnLoopback()) {
      hasRoute = true;
    } else if (routeTests < ROUTE_TESTS_MAX && now >= nextRouteTest) {
      routeTests++;
      nextRouteTest = now + FIRST_PROBE_NANOS;
      Probe.once(instance).subscribe(this::note, error -> LOG.debug("Cannot probe " + instance.address(), error));
    }
  }

  private void note(Answer answer) {
    if (answer == Answer.ACCEPTED || answer == Answer.REFUSED) {
      hasRoute = true;
    }
  }

  private void keepTicking() {
    if (!isTicking.get() && isTicking.compareAndSet(false, true)) {
      Schedulers.boundedElastic().schedule(() -> {
        try {
          tick();
        } finally {
          isTicking.set(false);
          if (!waiting.isEmpty() || !hosts.isEmpty()) {
            keepTicking();
          }
        }
      }, TICK_MS, TimeUnit.MILLISECONDS);
    }
  }

  void tick() {
    synchronized (hosts) {
      long now = clock.getAsLong();
      Set<InstanceKey> asked = new HashSet<>();
      Set<InstanceKey> dead = new HashSet<>();
      waiting.forEach((attempt, began) -> {
        if (now - began < FIRST_PROBE_NANOS) {
          return;
        }
        Host host = asked.add(attempt.instance) ? ask(attempt.instance, now) : hosts.get(attempt.instance);
        long silence = host.probe == null ? 0 : now - host.since;
        if (hasRoute && silence >= deadNanos) {
          dead.add(attempt.instance);
          attempt.abort();
        } else if (silence >= connectNanos && (hasRoute || attempt.stage() == Stage.UNSENT)
            && attempt.attempts.wouldMove(attempt)) {
          attempt.abort();
        }
      });
      dead.forEach(instance -> LOG.warn("Ended the calls to " + instance.id() + " of " + service + " at "
          + instance.address() + ", because its host has not answered for " + deadNanos / 1_000_000 + " ms"));
      // Later attempts get a new probe, since TCP repeats an old one ever more rarely.
      asked.removeAll(dead);
      hosts.forEach((instance, host) -> {
        if (!asked.contains(instance)) {
          pause(host, now);
          hosts.remove(instance);
        }
      });
    }
  }

  private Host ask(InstanceKey instance, long now) {
    Host host = hosts.computeIfAbsent(instance, key -> {
      Host fresh = new Host();
      fresh.since = now - PAUSE_NANOS;
      return fresh;
    });
    if (host.hasResponded) { // an overloaded instance can drop new connections, and still work on the old ones
      host.hasResponded = false;
      pause(host, now);
    } else if (host.probe == null && now - host.since >= PAUSE_NANOS) {
      host.probe = new Probe(instance);
      host.since = clock.getAsLong();
    }
    Answer answer = host.probe == null ? Answer.NONE : host.probe.poll();
    if (answer != Answer.NONE) {
      note(answer);
      pause(host, now);
    }
    return host;
  }

  private static void pause(Host host, long now) {
    if (host.probe != null) {
      host.probe.close();
    }
    host.probe = null;
    host.since = now;
  }
}

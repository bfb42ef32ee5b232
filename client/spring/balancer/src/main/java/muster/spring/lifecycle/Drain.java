package muster.spring.lifecycle;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Keeps the instance serving at shutdown until its calls go elsewhere. Each wait ends when the callers are gone. */
final class Drain {
  private static final Log LOG = LogFactory.getLog(Drain.class);
  private static final Duration SUCCESSOR_WAIT = Duration.ofSeconds(20);
  /** A caller whose node hangs notices that after 3.5 s, and needs up to 2 s to follow another node. */
  private static final Duration DRAIN = Duration.ofSeconds(6);
  /** Leaves Spring 8 of Kubernetes' 30 s. Eureka's client takes 3 s to stop. */
  private static final Duration LIMIT = Duration.ofSeconds(22);
  /** How long a node may take to acknowledge a change. */
  private static final Duration ACKNOWLEDGEMENT = Duration.ofSeconds(1);
  /** Longer than the nodes need to share a change, so that instances that stop together see each other's marks. */
  private static final Duration POLL = Duration.ofMillis(500);

  private final Gate gate;
  private final BooleanSupplier hasCallers;
  private final Duration successorWait;
  private final Duration drain;
  private final Duration limit;

  static Drain of(Gate gate, Callers callers, Settings.OfShutdown settings) {
    Duration wait = Objects.requireNonNullElse(settings.successorWait(), SUCCESSOR_WAIT);
    Duration drain = Objects.requireNonNullElse(settings.drain(), DRAIN);
    boolean isDefault = settings.successorWait() == null && settings.drain() == null;
    return new Drain(gate, () -> settings.drain() != null || callers.arePresent(), wait, drain,
        isDefault ? LIMIT : wait.plus(ACKNOWLEDGEMENT).plus(drain));
  }

  /** {@code limit} covers both waits, and may shorten the drain. */
  Drain(Gate gate, BooleanSupplier hasCallers, Duration successorWait, Duration drain, Duration limit) {
    this.gate = gate;
    this.hasCallers = hasCallers;
    this.successorWait = successorWait;
    this.drain = drain;
    this.limit = limit;
  }

  void run() {
    if (gate.stage() == Stage.STARTING || !hasCallers.getAsBoolean()) {
      LOG.info("The instance has no callers, so it stops without a drain");
      return;
    }
    long latest = after(limit);
    try {
      if (gate.stage().isListed() && !successorWait.isZero()) {
        handOver(after(successorWait));
      }
      LOG.info("The instance leaves the lists, and serves its callers for up to " + drain.toSeconds() + " s more");
      await(gate.move(Stage.LEFT), after(ACKNOWLEDGEMENT));
      long end = Math.min(after(drain), latest);
      while (goesOn(end)) {
        pause(end);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void handOver(long end) throws InterruptedException {
    await(gate.move(Stage.HANDING_OVER), Math.min(end, after(ACKNOWLEDGEMENT)));
    for (boolean isFirst = true; goesOn(end); isFirst = false) {
      pause(end);
      if (await(gate.hasSuccessor(), end).orElse(false)) {
        return;
      }
      if (isFirst) {
        LOG.info("No other instance is known to take the calls, so this one stays listed until one is UP, for up to "
            + successorWait.toSeconds() + " s (muster.shutdown.successor-wait)");
      }
    }
    if (hasCallers.getAsBoolean()) {
      LOG.warn("No other instance came UP within " + successorWait.toSeconds() + " s, so calls will fail");
    }
  }

  private boolean goesOn(long end) {
    return end - System.nanoTime() > 0 && hasCallers.getAsBoolean();
  }

  private static long after(Duration time) {
    return System.nanoTime() + time.toNanos();
  }

  private static void pause(long end) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(Math.min(POLL.toNanos(), end - System.nanoTime()));
  }

  /** A registry that fails or hangs must not keep the application from stopping. */
  private static <T> Optional<T> await(Future<T> result, long end) throws InterruptedException {
    try {
      return Optional.ofNullable(result.get(end - System.nanoTime(), TimeUnit.NANOSECONDS));
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The registry has not responded", e);
      return Optional.empty();
    }
  }
}

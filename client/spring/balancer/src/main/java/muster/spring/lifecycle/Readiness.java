package muster.spring.lifecycle;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.util.ReflectionUtils;

/** Lists the instance while Spring's {@link ReadinessState} accepts traffic. */
final class Readiness {
  private static final Log LOG = LogFactory.getLog(Readiness.class);

  private final Gate gate;
  private final Duration timeout;
  private boolean hasReported;

  Readiness(Gate gate, Duration timeout) {
    this.gate = gate;
    this.timeout = timeout;
  }

  /** The port is open, and the runners are next. */
  void contextStarted() {
    Gate.after(timeout).execute(this::giveUpWaiting);
  }

  /** The first registration may fail here, so that the {@code fail-fast} of Nacos and Consul still ends the start. */
  void changed(ReadinessState state) {
    CompletableFuture<Void> published;
    synchronized (this) {
      hasReported = true;
      boolean isFirst = gate.stage() == Stage.STARTING;
      if (state == ReadinessState.REFUSING_TRAFFIC) {
        LOG.info("The application refuses traffic, so the instance gets no calls until it accepts traffic");
        gate.move(isFirst ? Stage.STARTING : Stage.REFUSING);
        return;
      }
      LOG.info("The application is ready, so the instance gets calls if its own status and health allow that");
      published = gate.move(Stage.SERVING);
      if (!isFirst) {
        return;
      }
    }
    try {
      published.join();
    } catch (CompletionException e) {
      ReflectionUtils.rethrowRuntimeException(e.getCause());
    }
  }

  private synchronized void giveUpWaiting() {
    if (!hasReported && gate.stage() == Stage.STARTING) {
      LOG.warn("Spring has not reported ready within " + timeout.toSeconds() + " s, so the instance now gets calls "
          + "if its own status and health allow that. An ApplicationRunner, a CommandLineRunner or a listener of "
          + "ApplicationReadyEvent has not returned. Give endless work its own thread, or raise "
          + "muster.readiness.timeout for a long warm-up");
      gate.move(Stage.SERVING);
    }
  }
}

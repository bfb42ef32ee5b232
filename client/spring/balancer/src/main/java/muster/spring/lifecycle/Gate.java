package muster.spring.lifecycle;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Owns the instance's {@link Stage}, and has each {@link Listing} publish it until that succeeds. Thread-safe. */
final class Gate {
  /** Gives each task a thread, so that a node that hangs delays no later change. Changes are rare. */
  static final Executor THREADS = task -> {
    Thread thread = new Thread(task, "muster-lifecycle");
    thread.setContextClassLoader(Gate.class.getClassLoader());
    thread.setDaemon(true);
    thread.start();
  };

  private static final Log LOG = LogFactory.getLog(Gate.class);
  private static final int RETRY_MAX_S = 30;

  private final List<Listing> listings = new CopyOnWriteArrayList<>();
  private volatile Stage stage;
  /** Counts the changes. Only the newest is retried. */
  private final AtomicLong revision = new AtomicLong();
  private volatile boolean closed;

  Gate(Stage first) {
    stage = first;
  }

  static Executor after(Duration delay) {
    return CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS, THREADS);
  }

  <L extends Listing> L add(L listing) {
    listings.add(listing);
    return listing;
  }

  Stage stage() {
    return stage;
  }

  long revision() {
    return revision.get();
  }

  /** Returns the outcome of the first attempt to publish. An instance that stops never goes back. */
  synchronized CompletableFuture<Void> move(Stage next) {
    if (next == stage || stage.isStopping() && next != Stage.LEFT) {
      return CompletableFuture.completedFuture(null);
    }
    stage = next;
    revision.incrementAndGet();
    return publish();
  }

  /** Publishes the present stage again. */
  CompletableFuture<Void> publish() {
    long own = revision();
    return CompletableFuture.allOf(listings.stream()
        .map(listing -> CompletableFuture.runAsync(() -> attempt(listing, own, 1), THREADS))
        .toArray(CompletableFuture<?>[]::new));
  }

  /** Leaves the entry to Spring, which deregisters it. */
  synchronized void close() {
    closed = true;
    stage = Stage.LEFT;
  }

  CompletableFuture<Boolean> hasSuccessor() {
    return CompletableFuture.supplyAsync(() -> listings.stream().allMatch(Listing::hasSuccessor), THREADS);
  }

  boolean isListedAt(String host) {
    return listings.stream().anyMatch(listing -> host.equalsIgnoreCase(listing.host()));
  }

  private void attempt(Listing listing, long own, int retryS) {
    if (closed || own != revision()) {
      return;
    }
    boolean done = false;
    try {
      done = listing.publish();
    } catch (RuntimeException e) {
      LOG.warn("Cannot " + (stage.isListed() ? "register" : "deregister") + " the instance: " + e);
      throw e;
    } finally {
      if (!done) {
        CompletableFuture.runAsync(() -> attempt(listing, own, Math.min(2 * retryS, RETRY_MAX_S)),
            after(Duration.ofSeconds(retryS)));
      }
    }
  }
}

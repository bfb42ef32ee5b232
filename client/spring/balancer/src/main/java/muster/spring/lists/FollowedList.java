package muster.spring.lists;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import muster.spring.lists.Registry.News;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.core.NestedExceptionUtils;

/**
 * The instances of one service, read in the background from the first lookup until lookups end. A name that has never
 * had an instance is read only when it is looked up, so made-up names leave no work behind. Thread-safe.
 */
final class FollowedList implements AutoCloseable {
  /**
   * The times of a list.
   *
   * @param pause between two reads, at least
   * @param patience how long a lookup that starts the reading waits for it, if there is an older list
   * @param readLimit after which a read counts as failed
   * @param idle without a lookup, after which the reading ends
   */
  record Times(Duration pause, Duration patience, Duration readLimit, Duration idle) {
    static final Times USUAL =
        new Times(Duration.ofMillis(250), Duration.ofSeconds(3), Duration.ofSeconds(30), Duration.ofHours(1));
  }

  private static final Log LOG = LogFactory.getLog(FollowedList.class);
  private static final int PAUSES_AFTER_FAILURE = 4;

  private final String service;
  private final Registry registry;
  private final Supplier<CompletableFuture<List<ServiceInstance>>> reader;
  private final SavedLists.Entry saved;
  private final Runnable outdated;
  private final Times times;
  /** Null until the registry or the disk has given a list. */
  private volatile List<ServiceInstance> list;
  private List<Object> content;
  /** Null while nothing is read. It completes when lookups need wait no longer. */
  private CompletableFuture<Void> usable;
  private String cursor;
  private long lastLookupNs;
  private boolean hasHadInstances;
  private boolean isFailing;
  private boolean isClosed;

  /** {@code outdated} runs when the results of earlier lookups must no longer be used. */
  FollowedList(String service, Registry registry, Supplier<CompletableFuture<List<ServiceInstance>>> reader,
      SavedLists.Entry saved, Runnable outdated, Times times) {
    this.service = service;
    this.registry = registry;
    this.reader = reader;
    this.saved = saved;
    this.outdated = outdated;
    this.times = times;
  }

  /** Gives the same object while the list is unchanged, and an empty list if none is known. It never fails. */
  synchronized CompletableFuture<List<ServiceInstance>> lookUp() {
    lastLookupNs = System.nanoTime();
    if (usable == null) {
      CompletableFuture<Void> waiting = new CompletableFuture<>();
      usable = waiting;
      after(times.patience()).execute(() -> restore().thenRun(() -> {
        if (list != null) {
          waiting.complete(null);
        }
      }));
      read(News.NONE, waiting);
    }
    return usable.thenApply(done -> list == null ? List.of() : list);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
  }

  private void read(News news, CompletableFuture<Void> waiting) {
    reader.get().orTimeout(times.readLimit().toNanos(), NANOSECONDS)
        .thenAccept(instances -> accept(instances, news))
        .thenApply(done -> times.pause())
        .exceptionallyCompose(failure -> {
          warnOnce(failure);
          return restore().thenApply(done -> times.pause().multipliedBy(PAUSES_AFTER_FAILURE));
        })
        .thenAccept(pause -> {
          after(pause).execute(() -> goOn(waiting));
          waiting.complete(null);
        });
  }

  private synchronized void goOn(CompletableFuture<Void> waiting) {
    if (hasHadInstances && !isClosed && System.nanoTime() - lastLookupNs < times.idle().toNanos()) {
      registry.awaitNews(service, cursor).thenAccept(news -> readIfNew(news, waiting));
      return;
    }
    usable = null;
    if (hasHadInstances) {
      outdated.run(); // so that the next call looks the list up, and thereby starts the reading again
    }
  }

  private synchronized void readIfNew(News news, CompletableFuture<Void> waiting) {
    if (news == null) {
      after(times.pause()).execute(() -> goOn(waiting));
    } else if (!isClosed) {
      read(news, waiting);
    }
  }

  private synchronized void accept(List<ServiceInstance> instances, News news) {
    if (instances.isEmpty() && news.mayLackInstances()) {
      throw new IllegalStateException("the node may have lost its data");
    }
    if (isFailing) {
      LOG.info("The registry lists the instances of " + service + " again");
    }
    isFailing = false;
    cursor = news.cursor();
    saved.confirm(List.copyOf(instances), replace(instances));
  }

  /** Takes the list from the disk, unless there is one already. */
  private CompletableFuture<Void> restore() {
    return list != null ? CompletableFuture.completedFuture(null) : saved.read().thenAccept(this::restore);
  }

  private synchronized void restore(List<ServiceInstance> instances) {
    if (list == null && !instances.isEmpty()) {
      LOG.info("Using the saved list of " + service + " until the registry responds");
      replace(instances);
    }
  }

  /** Returns whether the list has changed. */
  private boolean replace(List<ServiceInstance> instances) {
    List<Object> newContent = instances.stream().map(registry::contentOf).toList();
    if (newContent.equals(content)) {
      return false;
    }
    final boolean isFirst = list == null;
    content = newContent;
    list = new ArrayList<>(instances); // an application's supplier may sort it, as it may sort Spring's
    hasHadInstances |= !instances.isEmpty();
    if (!isFirst) {
      outdated.run();
    }
    return true;
  }

  private synchronized void warnOnce(Throwable failure) {
    if (!isFailing && !isClosed) {
      LOG.warn("Cannot read the instances of " + service + ", so calls use the last list, if there is one: "
          + NestedExceptionUtils.getMostSpecificCause(failure));
    }
    isFailing = true;
  }

  /** Its tasks run in the JDK's timer thread, so they must not block. */
  static Executor after(Duration time) {
    return CompletableFuture.delayedExecutor(time.toNanos(), NANOSECONDS, Runnable::run);
  }
}

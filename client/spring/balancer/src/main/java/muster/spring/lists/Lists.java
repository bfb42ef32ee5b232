package muster.spring.lists;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/** What the lists of all services share: the registry, the disk and the threads. */
final class Lists implements AutoCloseable {
  private static final int READERS = 16;
  /** A read beyond these is dropped, and fails at its time limit. */
  private static final int WAITING_READS = 10_000;

  private final ThreadPoolExecutor readers = pool("muster-lists-", READERS, WAITING_READS);
  private final ThreadPoolExecutor disk = pool("muster-lists-disk-", 1, Integer.MAX_VALUE);
  private final Registry registry;
  private final SavedLists saved;

  Lists(Registry registry, Environment settings) {
    this.registry = registry;
    saved = new SavedLists(settings, registry, disk);
    saved.sweep();
  }

  Registry registry() {
    return registry;
  }

  boolean areSaved() {
    return saved.isOn();
  }

  /** {@code client} is the blocking one, since the reactive one turns a failure into an empty list. */
  FollowedList follow(String service, DiscoveryClient client, Runnable outdated) {
    return new FollowedList(service, registry,
        () -> CompletableFuture.supplyAsync(() -> List.copyOf(client.getInstances(service)), readers),
        saved.new Entry(service), outdated, FollowedList.Times.USUAL);
  }

  @Override
  public void close() {
    readers.shutdownNow();
    disk.shutdown();
  }

  /** Its threads exist only while they have work, and do not keep the process alive. */
  static ThreadPoolExecutor pool(String name, int size, int queue) {
    CustomizableThreadFactory threads = new CustomizableThreadFactory(name);
    threads.setDaemon(true);
    ClassLoader classes = Thread.currentThread().getContextClassLoader();
    var pool = new ThreadPoolExecutor(size, size, 60, SECONDS, new LinkedBlockingQueue<>(queue), task -> {
      Thread thread = threads.newThread(task);
      thread.setContextClassLoader(classes); // the JDK's threads, which start it, may not see the application's jars
      return thread;
    }, new ThreadPoolExecutor.DiscardPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}

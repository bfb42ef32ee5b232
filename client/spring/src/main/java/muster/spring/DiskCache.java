package muster.spring;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.netflix.appinfo.InstanceInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import muster.spring.CacheFolder.Name;
import muster.spring.lists.DefaultFolder;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;

/**
 * Keeps the lists that the program has asked for in a folder, and restores them after a restart. Only its own thread
 * touches the disk. Without a folder, it does nothing. Thread-safe.
 */
final class DiskCache implements AutoCloseable {
  /** Limits the files and the memory if the program looks up names that others choose. */
  static final int NAMES_MAX = 10_000;

  private static final Log LOG = LogFactory.getLog(DiskCache.class);
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
  private static final long WRITES_APART_MS = 1_000;
  private static final long RETRY_MAX_MS = 60_000;
  /** How long a disk that hangs may delay the first lookup of a name, and the end of the program. */
  private static final long DISK_WAIT_MS = 2_000;
  /** The addresses in an older list may belong to other services now. */
  private static final long OLD_MS = TimeUnit.HOURS.toMillis(1);

  private record Vip(CacheFile<ServiceInstance> file, CompletableFuture<Void> restored) {}

  private record Stored(List<InstanceInfo> instances, long confirmedAtMs) {}

  private final CacheFolder folder;
  private final InstanceLists lists;
  private final ServiceNames services;
  private final Runnable changed;
  private final Map<String, Vip> vips = new ConcurrentHashMap<>();
  private final CacheFile<String> servicesFile = new CacheFile<>(Name.SERVICES, DiskCache::encodeServices);
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
      1, Follower.threads("muster-disk"), new ScheduledThreadPoolExecutor.DiscardPolicy());
  private volatile String cursor;
  // Guarded by this.
  private boolean started;
  private CompletableFuture<Void> servicesRestored;
  // Only the thread uses the rest.
  private int failures;
  private boolean isCursorDue;

  /** {@code folder} may be null. {@code changed} runs after a list was restored. */
  DiskCache(CacheFolder folder, InstanceLists lists, ServiceNames services, Runnable changed) {
    this.folder = folder;
    this.lists = lists;
    this.services = services;
    this.changed = changed;
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /** Reads the file of a VIP address, unless that has been done. The result completes then, or after a time limit. */
  CompletableFuture<Void> restore(String vip) {
    String key = InstanceLists.key(vip);
    if (!hasRoomFor(key)) {
      return DONE;
    }
    return vips.computeIfAbsent(key, absent -> {
      CacheFile<ServiceInstance> file = new CacheFile<>(Name.ofVip(key), list -> encodeVip(key, list));
      return new Vip(file, submit(() -> readVip(key, file)));
    }).restored();
  }

  /** Whether a lookup has no file to wait for. */
  boolean isRestored(String vip) {
    if (folder == null) {
      return true;
    }
    String key = InstanceLists.key(vip);
    Vip known = vips.get(key);
    return known == null ? !hasRoomFor(key) : known.restored().isDone();
  }

  /** Stores the lists that the registry has just confirmed, except those whose files are still to be read. */
  void save(Scope confirmed) {
    vips.forEach((key, vip) -> {
      if (confirmed.has(key) && vip.restored().isDone()) {
        vip.file().offer(lists.instances(key), System.currentTimeMillis());
      }
    });
  }

  /**
   * Returns the cursor of the stream that the files have come from, or null. With it, a node can tell whether it lacks
   * writes that are in the files, as after a start from an old snapshot. This waits for the disk.
   */
  String restoreCursor() {
    AtomicReference<String> stored = new AtomicReference<>();
    if (folder != null) {
      submit(() -> folder.read(Name.STREAM, document -> document)
          .filter(document -> CacheFolder.ageMs(document) <= OLD_MS)
          .map(document -> document.path("cursor").asText()).filter(text -> text.matches("[!-~]{1,4000}"))
          .ifPresent(stored::set)).join();
    }
    return stored.get();
  }

  /** Call it before the lists of that moment are saved. It is written only together with a list. */
  void saveCursor(String latest) {
    cursor = latest;
  }

  /** As {@link #restore}, for the names of all services. */
  synchronized CompletableFuture<Void> restoreServices() {
    if (servicesRestored == null) {
      servicesRestored = folder == null ? DONE : submit(this::readServices);
    }
    return servicesRestored;
  }

  synchronized void saveServices(List<String> names) {
    if (servicesRestored != null && servicesRestored.isDone()) {
      servicesFile.offer(names, System.currentTimeMillis());
    }
  }

  /** Writes what has changed since the last write. */
  @Override
  public void close() {
    synchronized (this) {
      if (started) {
        thread.execute(this::write);
      }
    }
    thread.shutdown();
    try {
      thread.awaitTermination(DISK_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean hasRoomFor(String key) {
    return folder != null && (vips.size() < NAMES_MAX || vips.containsKey(key));
  }

  private synchronized CompletableFuture<Void> submit(Runnable read) {
    if (!started) {
      started = true;
      thread.execute(() -> folder.sweep(System.currentTimeMillis()));
      thread.schedule(this::writeAndRepeat, WRITES_APART_MS, TimeUnit.MILLISECONDS);
    }
    return CompletableFuture.runAsync(read, thread).exceptionally(failure -> { // or each later lookup would throw it
      LOG.warn("Cannot finish restoring a list from " + folder, failure);
      return null;
    }).completeOnTimeout(null, DISK_WAIT_MS, TimeUnit.MILLISECONDS);
  }

  private void readVip(String key, CacheFile<ServiceInstance> file) {
    readFile(key).ifPresent(stored -> {
      file.found();
      long ageMs = System.currentTimeMillis() - stored.confirmedAtMs();
      LOG.info("Read " + stored.instances().size() + " instances of " + key + " from " + folder
          + ". The registry last confirmed them " + TimeUnit.MILLISECONDS.toSeconds(ageMs) + " s ago");
      if (lists.restore(stillListed(key, stored), ageMs > OLD_MS, System.nanoTime())) {
        changed.run();
      }
    });
  }

  private Optional<Stored> readFile(String key) {
    return folder.read(Name.ofVip(key), document -> {
      if (!key.equals(document.path("vip").textValue())) {
        throw new IOException("it belongs to another VIP address");
      }
      return new Stored(EurekaJson.read(document.required("instances")), document.path("confirmed_at_ms").longValue());
    });
  }

  /** A restored instance is listed under all its addresses. So it stays out if the newer file of another lacks it. */
  private List<InstanceInfo> stillListed(String key, Stored stored) {
    Map<String, Optional<Set<List<String>>>> newer = new HashMap<>(Map.of(key, Optional.empty()));
    Function<String, Optional<Set<List<String>>>> readIfNewer = other -> readFile(other)
        .filter(found -> found.confirmedAtMs() > stored.confirmedAtMs())
        .map(found -> found.instances().stream().map(DiskCache::nameOf).collect(Collectors.toSet()));
    return stored.instances().stream().filter(instance -> Scope.split(instance.getVIPAddress())
        .flatMap(vip -> newer.computeIfAbsent(InstanceLists.key(vip), readIfNewer).stream())
        .allMatch(names -> names.contains(nameOf(instance)))).toList();
  }

  private static List<String> nameOf(InstanceInfo instance) {
    return List.of(instance.getAppName(), instance.getId());
  }

  private void readServices() {
    folder.read(Name.SERVICES, document -> {
      List<String> names = new ArrayList<>();
      document.required("services").forEach(name -> names.add(name.asText()));
      return names;
    }).ifPresent(names -> {
      servicesFile.found();
      services.restore(names, System.nanoTime());
      changed.run();
    });
  }

  private void writeAndRepeat() {
    write();
    long pauseMs = Math.min(WRITES_APART_MS << Math.min(Math.max(failures - 1, 0), 16), RETRY_MAX_MS);
    thread.schedule(this::writeAndRepeat, pauseMs, TimeUnit.MILLISECONDS);
  }

  private void write() {
    List<CacheFile<?>> files = new ArrayList<>(List.of(servicesFile));
    vips.values().forEach(vip -> files.add(vip.file()));
    Exception failure = null;
    for (CacheFile<?> file : files) {
      try {
        isCursorDue |= file.writeIfDue(folder, System.nanoTime());
      } catch (IOException | RuntimeException another) {
        failure = another;
      }
    }
    try {
      if (isCursorDue && cursor != null) {
        folder.write(Name.STREAM,
            Follower.JSON.createObjectNode().put("cursor", cursor).put("confirmed_at_ms", System.currentTimeMillis()));
      }
      isCursorDue = false;
    } catch (IOException | RuntimeException another) {
      failure = another;
    }
    if (failure != null && failures == 0) {
      folder.warn("Cannot write to the cache folder " + folder + ", so lists are kept in memory only: " + failure
          + ". Make the folder writable, free some space, or set " + DefaultFolder.SETTING + " to another folder");
    }
    failures = failure == null ? 0 : failures + 1;
  }

  private static ObjectNode encodeVip(String key, List<ServiceInstance> list) throws IOException {
    ObjectNode content = Follower.JSON.createObjectNode().put("vip", key);
    ArrayNode instances = content.putArray("instances");
    for (InstanceInfo instance : list.stream().map(one -> ((EurekaServiceInstance) one).getInstanceInfo())
        .sorted(Comparator.comparing(InstanceInfo::getAppName).thenComparing(InstanceInfo::getId)).toList()) {
      instances.add(EurekaJson.write(instance));
    }
    return content;
  }

  private static ObjectNode encodeServices(List<String> names) {
    ObjectNode content = Follower.JSON.createObjectNode();
    names.stream().sorted().forEach(content.putArray("services")::add);
    return content;
  }
}

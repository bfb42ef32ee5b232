package muster.spring.lists;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.core.env.PropertyResolver;

/** Decides where and when lists are saved, and which saved ones are used. All work on the disk runs in one executor. */
final class SavedLists {
  private static final Log LOG = LogFactory.getLog(SavedLists.class);
  private static final Duration AGE_MAX = Duration.ofDays(30);
  private static final Duration DEFAULT_FOLDER_AGE_MAX = Duration.ofDays(1);
  /** An unchanged list is written again after this time, to update its date. */
  private static final Duration REWRITE = Duration.ofMinutes(5);
  /** Also matches the unfinished files of killed processes. */
  private static final Pattern OWN_FILE = Pattern.compile("spring-[0-9a-f]{32}\\.properties([0-9]+\\.tmp)?");

  private final Registry registry;
  private final Executor disk;
  private final boolean isDefault;
  /** Null if lists stay in memory. */
  private final Path folder;
  private boolean hasWarned;

  /** {@code disk} must run one task at a time. */
  SavedLists(PropertyResolver settings, Registry registry, Executor disk) {
    this.registry = registry;
    this.disk = disk;
    isDefault = !settings.containsProperty(DefaultFolder.SETTING);
    folder = DefaultFolder.orGiven(settings, registry::nodes).orElse(null);
  }

  boolean isOn() {
    return folder != null;
  }

  /** Removes the files that nobody has written for a long time. */
  void sweep() {
    if (isOn()) {
      disk.execute(() -> {
        try (Stream<Path> files = Files.list(folder)) {
          files.filter(file -> OWN_FILE.matcher(file.getFileName().toString()).matches())
              .filter(file -> Files.isRegularFile(file, NOFOLLOW_LINKS) && isOlder(file, AGE_MAX))
              .forEach(file -> file.toFile().delete());
        } catch (IOException | RuntimeException failure) {
          LOG.debug("Cannot list the cache folder " + folder, failure); // the first write makes it, or warns
        }
      });
    }
  }

  /** The saved list of one service. */
  final class Entry {
    private final String service;
    private final AtomicReference<List<ServiceInstance>> unwritten = new AtomicReference<>();
    private long writtenNs;

    Entry(String service) {
      this.service = service;
    }

    /** Gives an empty list if there is no usable file. It never fails. */
    CompletableFuture<List<ServiceInstance>> read() {
      return isOn() ? CompletableFuture.supplyAsync(this::readNow, disk) : CompletableFuture.completedFuture(List.of());
    }

    /** Notes a list that the registry has just given. The first one counts as changed. */
    synchronized void confirm(List<ServiceInstance> list, boolean hasChanged) {
      if (isOn() && (hasChanged || System.nanoTime() - writtenNs > REWRITE.toNanos())) {
        writtenNs = System.nanoTime();
        if (unwritten.getAndSet(list) == null) {
          disk.execute(() -> writeNow(unwritten.getAndSet(null)));
        }
      }
    }

    private List<ServiceInstance> readNow() {
      try {
        Path file = file();
        boolean isUsable = Files.isRegularFile(file) && !isOlder(file, isDefault ? DEFAULT_FOLDER_AGE_MAX : AGE_MAX)
            && (!isDefault || DefaultFolder.belongsToThisUser(file));
        return isUsable ? ListFile.read(file, service) : List.of();
      } catch (IOException | RuntimeException failure) {
        warn("Ignoring the saved list of " + service + " in " + folder + ": " + failure);
        return List.of();
      }
    }

    private void writeNow(List<ServiceInstance> list) {
      try {
        if (list.isEmpty()) {
          Files.deleteIfExists(file());
        } else {
          ListFile.write(file(), service, list);
        }
      } catch (IOException | RuntimeException failure) {
        warn("Cannot save the list of " + service + " in " + folder + ": " + failure);
      }
    }

    private Path file() {
      String key = String.join("\n", registry.nodes().stream().sorted().toList().toString(),
          registry.selection(service), service);
      try {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(key.getBytes(UTF_8));
        return folder.resolve("spring-" + HexFormat.of().formatHex(hash, 0, 16) + ".properties");
      } catch (NoSuchAlgorithmException impossible) {
        throw new IllegalStateException("every JVM has SHA-256", impossible);
      }
    }
  }

  /** Warns once. Nobody has asked for the default folder, so its failures are no warnings. */
  private void warn(String failure) {
    if (isDefault || hasWarned) {
      LOG.debug(failure);
    } else {
      LOG.warn(failure);
      hasWarned = true;
    }
  }

  private static boolean isOlder(Path file, Duration age) {
    return file.toFile().lastModified() < System.currentTimeMillis() - age.toMillis();
  }
}

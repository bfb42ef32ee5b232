package muster.spring.lifecycle;

import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** Tells from the requests that the application gets whether it has callers. Thread-safe. */
final class Callers {
  private static final List<String> LOOPBACK_HOSTS = List.of("localhost", "127.0.0.1", "[::1]");
  private static final List<String> PROBING_AGENTS = List.of("kube-probe/", "Consul Health Check", "musterd-check");

  private final long memoryNs;
  private final String actuatorPath;
  private final Predicate<String> isListedAt;
  private volatile long lastCall;

  /** A call counts for as long as {@code memory}. */
  Callers(Duration memory, String actuatorPath, Predicate<String> isListedAt) {
    this.memoryNs = memory.toNanos();
    this.actuatorPath = actuatorPath.length() > 1 ? actuatorPath : "/health";
    this.isListedAt = isListedAt;
    this.lastCall = System.nanoTime() - memoryNs;
  }

  /** Notes a request. {@code host} and {@code agent} are its headers, and may be null. */
  void saw(String path, String host, String agent) {
    if (!path.contains(actuatorPath) && !isProbe(agent) && !isLocal(host)) {
      lastCall = System.nanoTime();
    }
  }

  boolean arePresent() {
    return System.nanoTime() - lastCall < memoryNs;
  }

  private static boolean isProbe(String agent) {
    return agent != null && PROBING_AGENTS.stream().anyMatch(agent::startsWith);
  }

  /** A test or a developer's browser asks for localhost, whereas a caller uses the address in the registry. */
  private boolean isLocal(String host) {
    for (String name : LOOPBACK_HOSTS) {
      if (host != null && host.startsWith(name) && (host.equals(name) || host.charAt(name.length()) == ':')) {
        return !isListedAt.test(name);
      }
    }
    return false;
  }
}

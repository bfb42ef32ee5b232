package muster.spring;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The names of all services, from the registry or from disk. Thread-safe; reads take no lock. */
final class ServiceNames {
  /** Eureka's default lease. Within it, the instances of a service that a node has lost register again. */
  static final long PRESERVE_NS = TimeUnit.SECONDS.toNanos(90);

  private final Map<String, Long> preservedUntilNs = new HashMap<>();
  private volatile List<String> names = List.of();
  private boolean answered;
  private boolean wasDoubtful;

  List<String> list() {
    return names;
  }

  /**
   * Takes the names that a node has listed, and returns whether the list has changed. {@code doubtful}: the node may
   * have lost its data, so the names that it lacks stay for a while.
   */
  synchronized boolean accept(Collection<String> listed, boolean doubtful, long nowNs) {
    answered = true;
    wasDoubtful |= doubtful;
    Set<String> present = new HashSet<>(listed);
    if (doubtful) {
      names.forEach(name -> preservedUntilNs.putIfAbsent(name, nowNs + PRESERVE_NS));
    }
    preservedUntilNs.entrySet().removeIf(entry -> present.contains(entry.getKey()) || nowNs - entry.getValue() >= 0);
    List<String> before = names;
    names = Stream.concat(present.stream(), preservedUntilNs.keySet().stream()).sorted().toList();
    if (names.equals(before)) {
      names = before; // so that the cache sees at once that it need not write
    }
    return names != before;
  }

  /** Adds the names from disk, unless nodes were quicker, and all of them had their data. */
  synchronized void restore(List<String> stored, long nowNs) {
    if (answered && !wasDoubtful) {
      return;
    }
    if (answered) {
      stored.forEach(name -> preservedUntilNs.putIfAbsent(name, nowNs + PRESERVE_NS));
    }
    names = Stream.concat(names.stream(), stored.stream()).distinct().sorted().toList();
  }
}

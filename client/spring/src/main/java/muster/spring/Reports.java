package muster.spring;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** What the nodes have yet to hear about the application's calls, and when. The {@link Reporter}'s lock guards it. */
final class Reports {
  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
  private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(1);
  private static final long REFUSED_PAUSE_NS = TimeUnit.MINUTES.toNanos(1);
  /** From a server that takes no reports, or none with this token. */
  private static final Set<Integer> REFUSALS = Set.of(401, 403, 404, 405);
  // The limits of a request.
  private static final int SERVICES_MAX = 100;
  private static final int EJECTED_MAX = 100;
  private static final int VERSIONS_MAX = 17;

  private record Ejection(String id, BooleanSupplier isAvoided) {}

  private static final class Counts {
    private long calls;
    private long failures;
  }

  private static final class Service {
    private final List<Ejection> ejections = new ArrayList<>();
    /** Null stands for the group of all other versions. */
    private final Map<String, Counts> byVersion = new LinkedHashMap<>();
  }

  private final String caller = UUID.randomUUID().toString();
  private final LongSupplier clock;
  /** The one that has waited longest comes first. */
  private final Map<String, Service> services = new LinkedHashMap<>();
  private long dueNs;
  private long pausedUntilNs;

  /** The clock gives nanoseconds from 0. */
  Reports(LongSupplier clock) {
    this.clock = clock;
  }

  void addCall(String service, String version, boolean hasFailed) {
    Counts counts = service(service).byVersion.computeIfAbsent(version, absent -> new Counts());
    counts.calls++;
    counts.failures += hasFailed ? 1 : 0;
  }

  void addEjection(String service, String id, BooleanSupplier isAvoided) {
    List<Ejection> ejections = service(service).ejections;
    if (ejections.stream().noneMatch(known -> known.id.equals(id))) {
      dueNs = clock.getAsLong();
    }
    ejections.add(new Ejection(id, isAvoided));
  }

  boolean isEmpty() {
    return services.isEmpty();
  }

  /** The time until the next report, unless there is nothing to tell. */
  long waitNs() {
    return Math.max(dueNs, pausedUntilNs) - clock.getAsLong();
  }

  /** The body of the next request. It has each count once, and a service once more after its last ejection. */
  ObjectNode take() {
    ObjectNode body = Follower.JSON.createObjectNode().put("caller", caller);
    ArrayNode entries = body.putArray("services");
    dueNs = clock.getAsLong() + (services.size() > SERVICES_MAX ? 0 : INTERVAL_NS);
    for (String name : services.keySet().stream().limit(SERVICES_MAX).toList()) {
      Service service = services.remove(name);
      write(service, entries.addObject().put("service", name));
      if (!service.ejections.isEmpty() || !service.byVersion.isEmpty()) {
        services.put(name, service);
      }
    }
    return body;
  }

  /** Call it when a request has ended. The status is 0 if there was no response. */
  void pauseAfter(int status) {
    pausedUntilNs = clock.getAsLong() + (REFUSALS.contains(status) ? REFUSED_PAUSE_NS : PAUSE_NS);
  }

  private Service service(String name) {
    if (services.isEmpty()) {
      dueNs = clock.getAsLong() + INTERVAL_NS;
    }
    return services.computeIfAbsent(name, absent -> new Service());
  }

  private static void write(Service service, ObjectNode entry) {
    service.ejections.removeIf(ejection -> !ejection.isAvoided.getAsBoolean());
    service.ejections.stream().map(Ejection::id).distinct().sorted().limit(EJECTED_MAX)
        .forEach(entry.putArray("ejected")::add);
    for (String version : service.byVersion.keySet().stream().limit(VERSIONS_MAX).toList()) {
      Counts counts = service.byVersion.remove(version);
      entry.withArrayProperty("calls").addObject().put("version", version).put("calls", counts.calls)
          .put("failures", counts.failures);
    }
  }
}

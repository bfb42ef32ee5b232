package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import muster.spring.Nodes.Node;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.core5.http.ClassicHttpResponse;

/**
 * Long-polls the names of the services. A status does not end a poll, so between two polls it also asks whether the
 * list has changed in any way. The longer the list, the more rarely it asks.
 */
final class ServicePoller extends Follower {
  /** Limits the requests while services come and go, and behind a proxy that drops the tag. */
  private static final long GAP_MS = 250;
  private static final long CHECK_PAUSE_PER_SERVICE_MS = 20;
  private static final long CHECK_PAUSE_MAX_MS = 30_000;
  private static final long FIRST_LIST_WAIT_MS = 2_000;

  private final boolean onlyUp;
  private final ServiceNames names;
  private final Runnable changed;
  private final DiskCache disk;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private volatile boolean covers;
  private volatile boolean failing;
  // Only the thread uses the rest.
  private List<String> listed = List.of();
  private String tagOfNames;
  private String tagOfContent;
  private boolean pollWasQuiet;
  private long readNs;
  /** Whether the last request has succeeded, at a node that was refilling. */
  private boolean wasRefilling;

  /** The thread calls {@code changed} when the names have changed. */
  ServicePoller(Nodes nodes, boolean onlyUp, ServiceNames names, DiskCache disk, Runnable changed) {
    super(nodes, "services");
    this.onlyUp = onlyUp;
    this.names = names;
    this.changed = changed;
    this.disk = disk;
  }

  /** The result completes with the first list, when all nodes have failed, or after a time limit. */
  synchronized CompletableFuture<Void> follow() {
    if (!isStarted()) {
      ready.completeOnTimeout(null, FIRST_LIST_WAIT_MS, TimeUnit.MILLISECONDS);
      start();
    }
    return ready;
  }

  /** Whether its names apply, rather than those from Eureka's API. */
  boolean covers() {
    return covers;
  }

  /** Whether changes arrive. */
  boolean isDelivering() {
    return covers && !failing;
  }

  @Override
  void read(Node node) throws IOException, InterruptedException {
    final boolean hasNamesOfThisRefill = wasRefilling;
    wasRefilling = false;
    boolean asksForContent = isMoving() || (onlyUp && pollWasQuiet && isContentDue());
    String etag = asksForContent ? tagOfContent : tagOfNames;
    HttpGet request = node.get(asksForContent ? "/v1/services" : "/v1/services?wait_ms=" + ALIVE_MS);
    if (etag != null) {
      request.setHeader("If-None-Match", etag);
    }
    ClassicHttpResponse response = open(request);
    pollWasQuiet = !asksForContent && response.getCode() != 200;
    if (response.getCode() == 200) {
      readNs = System.nanoTime();
      listed = parse(body(response));
      String tag = response.containsHeader("ETag") ? response.getFirstHeader("ETag").getValue() : null;
      tagOfContent = asksForContent ? tag : null;
      tagOfNames = asksForContent ? tagOfNames : tag;
    }
    response.close();
    wasRefilling = response.containsHeader("Muster-Refilling");
    // A name that this node has listed since it lost its data, and now lacks, is gone.
    boolean doubtful = response.containsHeader("Muster-Isolated") || (wasRefilling && !hasNamesOfThisRefill);
    final boolean announce = names.accept(listed, doubtful, System.nanoTime()) || !covers;
    covers = true;
    failing = false;
    confirm(node);
    disk.saveServices(names.list());
    if (announce) {
      changed.run();
    }
    ready.complete(null);
    Thread.sleep(GAP_MS);
  }

  private boolean isContentDue() {
    long pauseMs = Math.min(listed.size() * CHECK_PAUSE_PER_SERVICE_MS, CHECK_PAUSE_MAX_MS);
    return System.nanoTime() - readNs >= TimeUnit.MILLISECONDS.toNanos(pauseMs);
  }

  @Override
  void allFailed() {
    failing = true;
    ready.complete(null);
  }

  @Override
  void forget() {
    covers = false;
    tagOfNames = null;
    tagOfContent = null;
    pollWasQuiet = false;
    changed.run();
  }

  private List<String> parse(InputStream body) throws IOException {
    List<String> found = new ArrayList<>();
    for (JsonNode service : readJson(body, "the list of services").required("services")) {
      if (!onlyUp || service.path("statuses").path("UP").asInt() > 0) {
        found.add(service.required("name").asText());
      }
    }
    return found;
  }
}

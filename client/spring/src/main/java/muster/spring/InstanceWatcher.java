package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLEncoder;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import muster.spring.Nodes.Node;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.core5.http.ClassicHttpResponse;

/** Follows {@code /v1/watch} for the VIP addresses that the program has asked for, and updates the lists. */
final class InstanceWatcher extends Follower {
  private static final long FIRST_LIST_WAIT_MS = 2_000;
  /** A node that only lacks writes that we have seen calls itself isolated for 11 s. It is no worse than the others. */
  private static final long ISOLATED_PATIENCE_NS = TimeUnit.SECONDS.toNanos(15);
  /** From nodes that are older or have a lower limit of names, and from proxies that find the URL too long. */
  private static final Set<Integer> FILTER_REFUSED = Set.of(400, 414, 431);

  /** The VIP addresses of a stream, in upper case, or all of them. */
  record Scope(Set<String> names, boolean all) {
    static final Scope NONE = new Scope(Set.of(), false);
    static final Scope ALL = new Scope(Set.of(), true);
    /** The default of the node's setting v1.watched_services. */
    private static final int NAMES_MAX = 256;
    /** Many proxies accept no more than 8000 bytes in the request line. */
    private static final int QUERY_BYTES_MAX = 7_500;

    boolean has(String vip) {
      return all || names.contains(InstanceLists.key(vip));
    }

    Scope with(String vip) {
      Set<String> more = new HashSet<>(names);
      more.add(InstanceLists.key(vip));
      Scope wider = new Scope(more, false);
      // Beyond ASCII, the node and Java may disagree on which letters differ only in case.
      boolean fits = vip.matches("[!-~]+") && more.size() <= NAMES_MAX && wider.query().length() <= QUERY_BYTES_MAX;
      return fits && !all ? wider : ALL;
    }

    String query() {
      return names.stream().sorted().map(name -> "&vip=" + URLEncoder.encode(name, UTF_8))
          .collect(Collectors.joining());
    }
  }

  private final InstanceLists lists;
  private final Runnable changed;
  private volatile Scope covered = Scope.NONE;
  // Guarded by this.
  private Scope wanted = Scope.NONE;
  private CompletableFuture<Void> ready = CompletableFuture.completedFuture(null);
  private boolean synced;
  private boolean failing;
  // Only the thread uses the rest.
  private String cursor;
  /** Whether the last batch came from a node that was not refilling. */
  private boolean wasFull;

  /** The thread calls {@code changed} when a name gets its first list, gets its first instance or loses its last. */
  InstanceWatcher(Nodes nodes, InstanceLists lists, Runnable changed) {
    super(nodes, "instances");
    this.lists = lists;
    this.changed = changed;
  }

  boolean covers(String vip) {
    return covered.has(vip);
  }

  synchronized int nameCount() {
    return wanted.names().size();
  }

  /** The result completes when the lists cover the name, when all nodes have failed, or after a time limit. */
  synchronized CompletableFuture<Void> follow(String vip) {
    if (!wanted.has(vip)) {
      wanted = wanted.with(vip);
      if (ready.isDone() && !failing) {
        ready = new CompletableFuture<Void>().completeOnTimeout(null, FIRST_LIST_WAIT_MS, TimeUnit.MILLISECONDS);
      }
      if (synced) {
        cancel(); // a stream that is not yet synced goes on, so that a burst of names cannot starve it
      }
      start();
    }
    return ready;
  }

  @Override
  void read(Node node) throws IOException {
    Scope scope;
    synchronized (this) {
      scope = wanted;
    }
    HttpGet request = node.get("/v1/watch?alive_ms=" + ALIVE_MS + scope.query());
    request.setHeader("Accept", "text/event-stream");
    // The cursor makes a node tell if it has lost its data. With names, it sends full lists all the same. Without, it
    // sends only the changes, so the lists must have everything already.
    if (cursor != null && (!scope.all() || covered.all())) {
      request.setHeader("Last-Event-ID", cursor);
    }
    try {
      ClassicHttpResponse response = open(request);
      apply(new EventReader(body(response), BYTES_MAX), scope, node, response.containsHeader("Muster-Refilling"));
    } catch (IOException | RuntimeException failure) {
      synchronized (this) {
        boolean cancelledForNewName = synced && wanted != scope;
        synced = false;
        if (failure instanceof Refused refused && FILTER_REFUSED.contains(refused.status) && !scope.all()) {
          wanted = Scope.ALL;
        } else if (!cancelledForNewName) {
          throw failure;
        }
      }
    } finally {
      cancel();
    }
  }

  /** Returns when the stream must be opened again for more names. */
  private void apply(EventReader events, Scope scope, Node node, boolean refilling) throws IOException {
    long patientUntilNs = System.nanoTime() + ISOLATED_PATIENCE_NS;
    while (true) {
      EventReader.Batch batch = events.next();
      long nowNs = System.nanoTime();
      if (!batch.isolated()) {
        patientUntilNs = nowNs;
      } else if (nowNs - patientUntilNs > 0) {
        throw new IOException("the node is cut off from its peers");
      }
      final boolean announce = lists.apply(batch, refilling && wasFull, nowNs) || covered != scope;
      wasFull = !refilling;
      cursor = batch.id();
      covered = scope;
      confirm(node);
      if (announce) {
        changed.run();
      }
      synchronized (this) {
        failing = false;
        synced = wanted == scope;
        if (!synced) {
          return;
        }
        ready.complete(null);
      }
      if (!nodes.list().contains(node)) {
        throw new IOException("the URL is no longer in the settings");
      }
    }
  }

  @Override
  synchronized void allFailed() {
    failing = true;
    ready.complete(null);
  }

  @Override
  void forget() {
    covered = Scope.NONE;
    cursor = null;
    lists.clear();
    changed.run();
  }
}

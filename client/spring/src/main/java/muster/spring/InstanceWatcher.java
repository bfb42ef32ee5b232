package muster.spring;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import muster.spring.InstanceLists.Doubt;
import muster.spring.Nodes.Node;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.core5.http.ClassicHttpResponse;

/** Follows {@code /v1/watch} for the VIP addresses that the program has asked for, and updates the lists. */
final class InstanceWatcher extends Follower {
  private static final long FIRST_LIST_WAIT_MS = 2_000;
  /** A node that only lacks writes that we have seen calls itself isolated for 11 s. It is no worse than the others. */
  private static final long ISOLATED_PATIENCE_NS = TimeUnit.SECONDS.toNanos(15);
  /** From nodes that have a lower limit of names, and from proxies that find the URL too long. */
  private static final Set<Integer> FILTER_REFUSED = Set.of(400, 414, 431);
  /** Muster-Resume is left out if it would bring a request near the 8000 bytes of some proxies. */
  private static final int RESUME_BYTES_MAX = 6_000;
  /**
   * Each new name opens the stream again. A program with more names than this is probably going through all services,
   * and would be slow if it waited each time.
   */
  private static final int AWAITED_NAMES_MAX = 16;

  private final InstanceLists lists;
  private final Runnable changed;
  private final DiskCache disk;
  private volatile Scope covered = Scope.NONE;
  // Guarded by this.
  private Scope wanted = Scope.NONE;
  private CompletableFuture<Void> ready = CompletableFuture.completedFuture(null);
  /** The open stream once it has sent its lists, and otherwise null. */
  private OpenStream synced;
  private boolean failing;
  /** Whether no node has sent a batch since the last wait began. Another wait would then be in vain too. */
  private boolean unanswered;
  // Only the thread uses the rest.
  private boolean hasBegun;
  private String cursor;
  /** Whether the last batch came from a node that was not refilling. */
  private boolean wasFull;
  /** Whether that node was not isolated either, and the batch was applied to its end. */
  private boolean wasSure;

  /** The thread calls {@code changed} when a name gets its first list, gets its first instance or loses its last. */
  InstanceWatcher(Nodes nodes, InstanceLists lists, DiskCache disk, Runnable changed) {
    super(nodes, "instances");
    this.lists = lists;
    this.changed = changed;
    this.disk = disk;
  }

  boolean covers(String vip) {
    return covered.has(vip);
  }

  synchronized Scope wanted() {
    return wanted;
  }

  synchronized boolean hasManyNames() {
    return wanted.names().size() > AWAITED_NAMES_MAX;
  }

  /** The names whose changes arrive. There are none once the stream has failed at all nodes. */
  synchronized Scope delivered() {
    return failing ? Scope.NONE : covered;
  }

  /** The result completes when the lists cover the name, when all nodes have failed, or after a time limit. */
  CompletableFuture<Void> follow(String vip) {
    return follow(List.of(vip));
  }

  synchronized CompletableFuture<Void> follow(List<String> vips) {
    Scope before = wanted;
    for (String vip : vips) {
      wanted = wanted.has(vip) ? wanted : wanted.with(vip);
    }
    if (wanted != before) {
      if (ready.isDone() && !failing && !unanswered) {
        unanswered = true;
        ready = new CompletableFuture<Void>().completeOnTimeout(null, FIRST_LIST_WAIT_MS, TimeUnit.MILLISECONDS);
      }
      if (synced != null) {
        synced.end(); // a stream that is not yet synced goes on, so that a burst of names cannot starve it
      }
      start();
    }
    return ready;
  }

  @Override
  void read(Node node) throws IOException {
    if (!hasBegun) {
      hasBegun = true;
      cursor = disk.restoreCursor();
    }
    Scope scope;
    synchronized (this) {
      scope = wanted;
    }
    HttpGet request = node.get("/v1/watch?alive_ms=" + ALIVE_MS + scope.query());
    request.setHeader("Accept", "text/event-stream");
    request.setHeader("Muster-Omit", lists.showsOnlyUp() ? "idle-ids,not-up" : "idle-ids");
    // The cursor makes a node tell if it has lost its data. With names, it sends full lists unless asked to resume.
    // Without, it sends only the changes, so the lists must be those that the last stream has left.
    if (cursor != null && (!scope.all() || (covered.all() && !lists.isPolled()))) {
      request.setHeader("Last-Event-ID", cursor);
      askToResume(request, scope);
    }
    try {
      ClassicHttpResponse response = open(request);
      apply(new OpenStream(nodes, node, request, response), new EventReader(body(response), BYTES_MAX), scope, node,
          response.containsHeader("Muster-Refilling"));
    } catch (IOException | RuntimeException failure) {
      synchronized (this) {
        final boolean endedForNewName = synced != null && synced.hasEndedWith(failure);
        synced = null;
        boolean isRefused = failure instanceof Refused refused && FILTER_REFUSED.contains(refused.status);
        if (isRefused && request.containsHeader("Muster-Resume")) {
          wasSure = false; // a proxy may object only to this header, so the next request goes without it
        } else if (isRefused && !scope.all()) {
          wanted = Scope.ALL;
        } else if (!endedForNewName) {
          throw failure;
        }
      }
    } finally {
      cancel();
    }
  }

  /** Tells the node what the last stream has left. It may send full lists all the same. */
  private void askToResume(HttpGet request, Scope scope) {
    if (scope.all() || covered.names().isEmpty() || lists.isPolled() || !wasSure) {
      return;
    }
    String held = covered.held(lists.heldServices());
    if (scope.query().length() + cursor.length() + held.length() <= RESUME_BYTES_MAX) {
      request.setHeader("Muster-Resume", held);
    }
  }

  /** Returns when the stream must be opened again to replace the lists of a poll. */
  private void apply(OpenStream stream, EventReader events, Scope scope, Node node, boolean refilling)
      throws IOException {
    long patientUntilNs = System.nanoTime() + ISOLATED_PATIENCE_NS;
    while (true) {
      EventReader.Batch batch = events.next();
      long nowNs = System.nanoTime();
      if (!batch.isolated()) {
        patientUntilNs = nowNs;
      } else if (nowNs - patientUntilNs > 0) {
        throw new IOException("the node is cut off from its peers");
      }
      Doubt doubt = !refilling ? Doubt.NONE : wasFull ? Doubt.ALL : Doubt.FROM_DISK_OR_POLL;
      wasSure = false;
      final boolean announce = lists.apply(batch, scope, doubt, nowNs) || covered != scope;
      wasFull = !refilling;
      wasSure = wasFull && !batch.isolated();
      cursor = batch.id();
      covered = scope;
      confirm(node);
      disk.saveCursor(cursor);
      disk.save(scope);
      if (announce) {
        changed.run();
      }
      boolean isPolled = lists.isPolled();
      synchronized (this) {
        failing = false;
        unanswered = false;
        if (isPolled) {
          synced = null;
          return;
        }
        synced = stream;
        if (wanted == scope) {
          ready.complete(null);
        } else {
          stream.end();
        }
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
    changed.run();
  }
}

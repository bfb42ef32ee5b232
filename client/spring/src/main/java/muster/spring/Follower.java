package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import muster.spring.Nodes.Node;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.core5.http.ClassicHttpResponse;

/**
 * A thread that repeats a request at one node, and goes to the next node when it fails. While no node responds, what
 * it has learnt stays in use. That changes when a poll or a fetch through Eureka's API succeeds, and the request still
 * fails everywhere.
 */
abstract class Follower {
  static final ObjectMapper JSON = new ObjectMapper();
  /** The limit for one response, or one batch of events. It is enough for about 100,000 instances. */
  static final int BYTES_MAX = 128 << 20;
  /** A node that works sends something within this time. */
  static final long ALIVE_MS = 2_000;

  private static final Log LOG = LogFactory.getLog(Follower.class);
  private static final long SILENCE_MS = ALIVE_MS + 1_500;
  /** The time for the next node to begin its response, so that two nodes that hang cost less than 6 s. */
  private static final long MOVE_MS = 2_000;
  private static final long PAUSE_MS = 100;
  private static final long PAUSE_MAX_MS = 2_000;
  /** A Java server, or a node that does not know the token, is not likely to change soon. */
  private static final long REFUSED_PAUSE_MAX_MS = 30_000;
  /** A stream that ends sooner does not count as a recovery. Otherwise it would be opened again without a pause. */
  private static final long STEADY_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int NO_FETCH = -1;

  /** A response with an unexpected status. */
  static final class Refused extends IOException {
    private static final long serialVersionUID = 1;
    final int status;

    Refused(int status) {
      this(status, switch (status) {
        case 400 -> ": the node is probably older than this starter";
        case 401, 403 -> ": the token in the URL is unknown, or lacks the role read";
        case 404 -> ": this is a Java server, or a proxy does not pass /v1";
        default -> "";
      });
    }

    Refused(int status, String explanation) {
      super("HTTP " + status + explanation);
      this.status = status;
    }
  }

  final Nodes nodes;
  private final String subject;
  private final Thread thread;
  private final AtomicInteger failuresSinceFetch = new AtomicInteger(NO_FETCH);
  private volatile boolean started;
  private volatile boolean closed;
  private volatile HttpGet request;
  private volatile Node currentNode;
  // Only the thread uses the rest.
  private int failures;
  private boolean hasData;
  private boolean warned;
  private boolean othersFailed;
  private long beganNs;

  Follower(Nodes nodes, String subject) {
    this.nodes = nodes;
    this.subject = subject;
    thread = threads("muster-" + subject).newThread(this::run);
  }

  /** Makes daemon threads with the class loader of the current thread, whichever thread starts them later. */
  static ThreadFactory threads(String name) {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      thread.setContextClassLoader(loader);
      return thread;
    };
  }

  /** Sends one request, and reads its response. If this returns, it is called again with the same node. */
  abstract void read(Node node) throws IOException, InterruptedException;

  /** Gives way to the lists from Eureka's API. */
  abstract void forget();

  /** Called after each failure, once all nodes have failed. */
  void allFailed() {}

  final synchronized void start() {
    if (!started && !closed) {
      started = true;
      thread.start();
    }
  }

  final boolean isStarted() {
    return started;
  }

  /** The node that the thread uses or tries now, or else the one with which it would begin. */
  final Node currentNode() {
    return Objects.requireNonNullElseGet(currentNode, () -> nodes.list().get(0));
  }

  final void eurekaFetched() {
    failuresSinceFetch.compareAndSet(NO_FETCH, 0);
  }

  final void close() {
    closed = true;
    thread.interrupt();
    cancel();
  }

  /** Closes the connection of the current request. Any thread may call this. */
  final void cancel() {
    HttpGet current = request;
    if (current != null) {
      current.cancel();
    }
  }

  /** Whether the node that sent the data has failed, and some of the others are still to be tried. */
  final boolean isMoving() {
    return hasData && failures > 0 && !othersFailed;
  }

  /** Returns a response with the status 200 or 304. It fails if the node is silent for too long. */
  final ClassicHttpResponse open(HttpGet next) throws IOException {
    next.setConfig(Nodes.limits(SILENCE_MS).build());
    request = next;
    if (closed) {
      cancel();
    }
    CompletableFuture<Boolean> late = new CompletableFuture<>();
    if (isMoving()) {
      late.completeOnTimeout(true, MOVE_MS, TimeUnit.MILLISECONDS).thenRun(next::cancel);
    }
    ClassicHttpResponse response;
    try {
      response = nodes.send(next);
    } finally {
      late.cancel(false);
    }
    if (response.getCode() != 200 && response.getCode() != 304) {
      cancel();
      throw new Refused(response.getCode());
    }
    if (response.containsHeader("Muster-Isolated") && !othersFailed) {
      throw new IOException("the node is cut off from its peers");
    }
    return response;
  }

  static InputStream body(ClassicHttpResponse response) throws IOException {
    return response.getEntity() == null ? InputStream.nullInputStream() : response.getEntity().getContent();
  }

  /** Fails beyond {@link #BYTES_MAX}. {@code subject} names the document in that message. */
  static JsonNode readJson(InputStream body, String subject) throws IOException {
    byte[] text = body.readNBytes(BYTES_MAX + 1);
    if (text.length > BYTES_MAX) {
      throw new IOException(subject + " has more than " + BYTES_MAX + " bytes");
    }
    return JSON.readTree(text);
  }

  static boolean mayLackInstances(ClassicHttpResponse response) {
    return response.containsHeader("Muster-Refilling") || response.containsHeader("Muster-Isolated");
  }

  /** Notes that the node has sent current data. */
  final void confirm(Node node) {
    if (warned || !hasData) {
      LOG.info("Following the " + subject + " at " + node);
    }
    failuresSinceFetch.set(NO_FETCH);
    hasData = true;
    warned = false;
    if (System.nanoTime() - beganNs > STEADY_NS) {
      failures = 0;
    }
  }

  private void run() {
    try {
      for (int position = 0; !closed; ) {
        List<Node> all = List.of();
        Node node = null;
        try {
          all = nodes.list();
          if (all.isEmpty()) {
            throw new IOException("eureka.client.service-url has no URL with http or https");
          }
          node = all.get(Math.floorMod(position, all.size()));
          currentNode = node;
          othersFailed = failures >= all.size() - 1;
          beganNs = System.nanoTime();
          read(node);
          failures = 0;
        } catch (IOException | RuntimeException failure) {
          cancel();
          position++;
          Thread.sleep(closed ? 0 : fail(node, all.size(), failure));
        }
      }
    } catch (InterruptedException expected) {
      LOG.debug("Stopped following the " + subject);
    } finally {
      forget(); // also after an OutOfMemoryError: lists that nothing updates must not stay in use
    }
  }

  /** Returns how many milliseconds to wait before the next attempt. */
  private long fail(Node node, int nodeCount, Exception failure) {
    LOG.debug("Cannot follow the " + subject + " at " + node, failure);
    // The first failure after a fetch may be that of an attempt that began before it.
    if (failuresSinceFetch.updateAndGet(count -> count == NO_FETCH ? count : count + 1) > nodeCount && hasData) {
      hasData = false;
      forget();
    }
    if (++failures <= nodeCount) {
      return hasData ? ThreadLocalRandom.current().nextLong(PAUSE_MS) : 0; // a first lookup waits for this round
    }
    allFailed();
    if (!warned) {
      warned = true;
      LOG.warn("Cannot follow the " + subject + " at any node, so changes arrive only by polls. The last attempt, at "
          + node + ": " + failure);
    }
    boolean refused = !hasData && failure instanceof Refused response && response.status < 500;
    long doubled = PAUSE_MS << Math.min(failures - nodeCount, 16);
    long pause = Math.min(doubled, refused ? REFUSED_PAUSE_MAX_MS : PAUSE_MAX_MS);
    return ThreadLocalRandom.current().nextLong(pause / 2, pause);
  }
}

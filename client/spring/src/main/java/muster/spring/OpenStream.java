package muster.spring;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import muster.spring.Nodes.Node;
import org.apache.hc.client5.http.classic.methods.HttpDelete;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;

/**
 * A stream of events that can be ended without closing its connection. An application opens its stream again for each
 * new name, and a TLS handshake costs a node more than all the rest of that. Thread-safe.
 */
final class OpenStream {
  private static final RequestConfig LIMITS = Nodes.limits(1_000).build();
  /** The request may hang, or a proxy may hold the end of the stream back. A first lookup waits meanwhile. */
  private static final long END_MS = 500;

  private final Nodes nodes;
  private final Node node;
  private final HttpGet request;
  private final Header id;
  private final AtomicBoolean isEnding = new AtomicBoolean();

  OpenStream(Nodes nodes, Node node, HttpGet request, HttpResponse response) {
    this.nodes = nodes;
    this.node = node;
    this.request = request;
    id = response.getFirstHeader("Muster-Stream");
  }

  /** Returns at once. The reader of the stream soon gets an exception. */
  void end() {
    if (isEnding.getAndSet(true)) {
      return;
    }
    if (id == null) {
      request.cancel();
      return;
    }
    // Cancelling does nothing once the reader has reached the end, since the connection is then back in the pool.
    CompletableFuture.delayedExecutor(END_MS, TimeUnit.MILLISECONDS, Runnable::run).execute(request::cancel);
    Follower.threads("muster-stream-end").newThread(() -> {
      if (!askNode()) {
        request.cancel();
      }
    }).start();
  }

  /** Whether the reader's exception comes from {@link #end}, and is no fault of the node. */
  boolean hasEndedWith(Exception failure) {
    return isEnding.get() && !(failure instanceof SocketTimeoutException);
  }

  private boolean askNode() {
    try {
      HttpDelete end = node.delete("/v1/watch/" + Nodes.encode(id.getValue()));
      end.setConfig(LIMITS);
      return nodes.http().execute(end, response -> response.getCode() == 204);
    } catch (IOException | RuntimeException failure) {
      return false;
    }
  }
}

package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import muster.spring.Nodes.Node;
import muster.spring.balancer.CallListener;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.io.entity.StringEntity;

/**
 * Sends the {@link Reports}. A report is a hint, so it gets one attempt, and its failure has no other effect. The
 * thread runs only while there is something to tell. Thread-safe.
 */
final class Reporter implements CallListener, AutoCloseable {
  private static final Log LOG = LogFactory.getLog(Reporter.class);
  private static final RequestConfig LIMITS =
      Nodes.limits(2_000).setConnectionRequestTimeout(2, TimeUnit.SECONDS).build();

  private final Nodes nodes;
  private final Supplier<Node> node;
  private final ThreadFactory threads = Follower.threads("muster-reports");
  private final long createdNs = System.nanoTime();
  private final Reports reports = new Reports(() -> System.nanoTime() - createdNs);
  private boolean isRunning;
  private boolean isClosed;

  /** {@code node} gives the one to use now. */
  Reporter(Nodes nodes, Supplier<Node> node) {
    this.nodes = nodes;
    this.node = node;
  }

  @Override
  public synchronized void ended(String service, String version, boolean hasFailed) {
    reports.addCall(service, version, hasFailed);
    start();
  }

  @Override
  public synchronized void ejected(String service, String id, BooleanSupplier isAvoided) {
    reports.addEjection(service, id, isAvoided);
    start();
    notifyAll();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
  }

  private void start() {
    if (!isRunning && !isClosed) {
      threads.newThread(this::run).start();
      isRunning = true;
    }
  }

  private void run() {
    for (JsonNode report = next(); report != null; report = next()) {
      int status = send(report);
      synchronized (this) {
        reports.pauseAfter(status);
      }
    }
  }

  /** Waits until a report is due. Null ends the thread. */
  private synchronized JsonNode next() {
    try {
      while (!isClosed && !reports.isEmpty()) {
        long waitNs = reports.waitNs();
        if (waitNs <= 0) {
          return reports.take();
        }
        TimeUnit.NANOSECONDS.timedWait(this, waitNs);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    isRunning = false;
    return null;
  }

  /** Returns the status of the response, or 0. */
  private int send(JsonNode report) {
    try {
      HttpPost request = node.get().post("/v1/reports");
      request.setConfig(LIMITS);
      request.setEntity(new StringEntity(report.toString(), ContentType.APPLICATION_JSON));
      int status = nodes.http().execute(request, HttpResponse::getCode);
      LOG.debug("A report got the status " + status);
      return status;
    } catch (IOException | RuntimeException failure) {
      LOG.debug("Cannot send a report", failure);
      return 0;
    }
  }
}

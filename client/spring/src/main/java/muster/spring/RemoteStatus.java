package muster.spring;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import java.io.IOException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import muster.spring.Nodes.Node;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The program's own status in the registry, which the health indicator {@code eureka} shows. Eureka's client finds it
 * in the whole registry. This reads the one instance at the same times, once a health check has asked. Thread-safe.
 */
final class RemoteStatus implements AutoCloseable {
  private static final Log LOG = LogFactory.getLog(RemoteStatus.class);

  private final Nodes nodes;
  private final InstanceInfo own;
  private final long intervalNs;
  private final long createdNs = System.nanoTime();
  private final AtomicBoolean started = new AtomicBoolean();
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
      1, Follower.threads("muster-status"), new ScheduledThreadPoolExecutor.DiscardPolicy());
  private volatile InstanceStatus status = InstanceStatus.UNKNOWN;
  private volatile Long readNs;

  RemoteStatus(Nodes nodes, InstanceInfo own, int intervalS) {
    this.nodes = nodes;
    this.own = own;
    intervalNs = TimeUnit.SECONDS.toNanos(Math.max(intervalS, 1));
  }

  /** Never waits for a node. A read at the very start would keep a passing status for a whole interval. */
  InstanceStatus get() {
    if (!started.getAndSet(true)) {
      long delayNs = createdNs + intervalNs - System.nanoTime();
      thread.scheduleWithFixedDelay(this::read, delayNs, intervalNs, TimeUnit.NANOSECONDS);
    }
    return status;
  }

  /** The time since a node last told the status, or -1. */
  long ageMs() {
    return readNs == null ? -1 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - readNs);
  }

  private void read() {
    for (Node node : nodes.list()) {
      try {
        status = new EurekaApi(nodes, node, false).statusOf(own);
        readNs = System.nanoTime();
        return;
      } catch (IOException | RuntimeException failure) {
        LOG.debug("Cannot read the status of this instance at " + node, failure);
      }
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}

package muster.spring.lifecycle;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.shared.resolver.EurekaEndpoint;
import com.netflix.discovery.shared.transport.EurekaHttpClient;
import com.netflix.discovery.shared.transport.EurekaHttpResponse;
import com.netflix.discovery.shared.transport.TransportClientFactory;
import com.netflix.discovery.shared.transport.decorator.EurekaHttpClientDecorator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The transport of one Eureka client. It applies the {@link Stage} to a copy of each registration, so the status in
 * the client stays the application's own.
 */
final class EurekaTransport implements TransportClientFactory {
  private final Gate gate;
  private final TransportClientFactory original;
  private final InstanceInfo own;
  private final EurekaNodes nodes;
  /** The gate's revision when the client last registered. */
  private final AtomicLong revisionOfLastTurn = new AtomicLong();
  private volatile boolean isOpen = true;

  EurekaTransport(Gate gate, TransportClientFactory original, EurekaClientConfig config, InstanceInfo own) {
    this.gate = gate;
    this.original = original;
    this.own = own;
    this.nodes = new EurekaNodes(config, original);
  }

  InstanceInfo own() {
    return own;
  }

  EurekaNodes nodes() {
    return nodes;
  }

  boolean isOpen() {
    return isOpen;
  }

  /** Registers at once. The client itself sends only two changes in a row, and then one every 15 s. */
  void register() {
    InstanceInfo shown;
    synchronized (own) {
      // The nodes order registrations by this time. A dirty instance is also sent again at the client's next turn.
      // With a new time and the same status, the history would tell of a new process.
      if (gate.stage() != Stage.HANDING_OVER) {
        long later = own.getLastDirtyTimestamp() + 1;
        own.setLastDirtyTimestamp(Math.max(later, own.setIsDirtyWithTime()));
      }
      shown = shown(own);
    }
    nodes.send(node -> node.register(shown));
  }

  @Override
  public EurekaHttpClient newClient(EurekaEndpoint endpoint) {
    return new Node(original.newClient(endpoint), endpoint.getServiceUrl());
  }

  @Override
  public void shutdown() {
    isOpen = false;
    nodes.close();
    original.shutdown();
  }

  /** Hides with STARTING or DOWN, because a registry ignores OUT_OF_SERVICE from an instance that is UP. */
  private InstanceInfo shown(InstanceInfo info) {
    synchronized (info) {
      Stage stage = gate.stage();
      InstanceInfo copy = new InstanceInfo(info);
      if (!stage.isListed() && copy.getStatus() == InstanceStatus.UP) {
        copy.setStatusWithoutDirty(stage == Stage.STARTING ? InstanceStatus.STARTING : InstanceStatus.DOWN);
      }
      if (stage == Stage.HANDING_OVER) {
        Map<String, String> metadata = new HashMap<>(copy.getMetadata());
        metadata.put(Stage.MARK, "true");
        new InstanceInfo.Builder(copy).setMetadata(metadata);
      }
      return copy;
    }
  }

  /** At shutdown, a node that hangs must not use up the time that the application has left. */
  private final class Node extends EurekaHttpClientDecorator {
    private final EurekaHttpClient node;
    private final String url;

    Node(EurekaHttpClient node, String url) {
      this.node = node;
      this.url = url;
    }

    @Override
    public EurekaHttpResponse<Void> register(InstanceInfo info) {
      InstanceInfo shown = shown(info);
      if (gate.stage().isStopping()) {
        return nodes.send(any -> any.register(shown));
      }
      long revision = gate.revision();
      if (revisionOfLastTurn.getAndSet(revision) != revision && gate.stage() == Stage.SERVING
          && shown.getStatus() != InstanceStatus.UP) {
        gate.publish(); // The client may have read the health just before the application became ready.
      }
      return noted(node.register(shown));
    }

    @Override
    public EurekaHttpResponse<InstanceInfo> sendHeartBeat(String app, String id, InstanceInfo info,
        InstanceStatus override) {
      return noted(node.sendHeartBeat(app, id, shown(info), override));
    }

    @Override
    public EurekaHttpResponse<Void> cancel(String app, String id) {
      return gate.stage().isStopping() ? nodes.send(any -> any.cancel(app, id)) : node.cancel(app, id);
    }

    @Override
    protected <R> EurekaHttpResponse<R> execute(RequestExecutor<R> request) {
      return request.execute(node);
    }

    @Override
    public void shutdown() {
      node.shutdown();
    }

    private <R> EurekaHttpResponse<R> noted(EurekaHttpResponse<R> response) {
      nodes.responded(url);
      return response;
    }
  }
}

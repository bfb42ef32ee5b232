package muster.spring.lifecycle;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.shared.Application;
import com.netflix.discovery.shared.transport.TransportClientFactory;
import com.netflix.discovery.shared.transport.jersey.TransportClientFactories;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLContext;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** The entry of Eureka's client. A refresh may replace that client, which then brings a new transport. */
final class EurekaListing implements Listing {
  private static final Log LOG = LogFactory.getLog(EurekaListing.class);

  private final Gate gate;
  private final Supplier<EurekaClient> client;
  /** Null until the client exists. */
  private volatile EurekaTransport transport;

  EurekaListing(Gate gate, Supplier<EurekaClient> client) {
    this.gate = gate;
    this.client = client;
  }

  /** Lets each client that uses these factories register through an {@link EurekaTransport}. */
  <F> TransportClientFactories<F> wrap(TransportClientFactories<F> factories) {
    return new TransportClientFactories<>() {
      @Override
      public TransportClientFactory newTransportClientFactory(EurekaClientConfig config, Collection<F> filters,
          InstanceInfo own) {
        return adopt(factories.newTransportClientFactory(config, filters, own), config, own);
      }

      @Override
      public TransportClientFactory newTransportClientFactory(EurekaClientConfig config, Collection<F> filters,
          InstanceInfo own, Optional<SSLContext> tls, Optional<HostnameVerifier> verifier) {
        return adopt(factories.newTransportClientFactory(config, filters, own, tls, verifier), config, own);
      }
    };
  }

  @Override
  public boolean publish() {
    EurekaTransport present = transport;
    if (present == null || !present.isOpen()) {
      return true; // The next client's first registration has the stage.
    }
    if (gate.stage() == Stage.SERVING) {
      readHealth(present.own());
    }
    try {
      present.register();
      return true;
    } catch (RuntimeException e) {
      LOG.debug("Cannot register", e); // Eureka's client starts without a registry, and logs its own failures.
      return false;
    }
  }

  @Override
  public boolean hasSuccessor() {
    EurekaTransport present = transport;
    if (present == null) {
      return true; // The instance is not listed.
    }
    InstanceInfo own = present.own();
    Application service = present.nodes().send(node -> node.getApplication(own.getAppName())).getEntity();
    return service != null && service.getInstances().stream().anyMatch(other -> !other.getId().equals(own.getId())
        && other.getStatus() == InstanceStatus.UP && !other.getMetadata().containsKey(Stage.MARK));
  }

  @Override
  public String host() {
    EurekaTransport present = transport;
    return present == null || !present.nodes().haveResponded() ? null : present.own().getHostName();
  }

  private TransportClientFactory adopt(TransportClientFactory original, EurekaClientConfig config, InstanceInfo own) {
    if (own == null || !config.shouldRegisterWithEureka()) {
      return original;
    }
    EurekaTransport adopted = new EurekaTransport(gate, original, config, own);
    transport = adopted;
    return adopted;
  }

  /** The health may include the readiness, and the client reads it only every 30 s. */
  private void readHealth(InstanceInfo own) {
    InstanceStatus before = own.getStatus();
    InstanceStatus health;
    try {
      health = client.get().getHealthCheckHandler().getStatus(before);
    } catch (RuntimeException e) {
      LOG.debug("Cannot read the health", e); // The client will also fail, and set DOWN.
      return;
    }
    if (health != null && health != before) {
      client.get().getApplicationInfoManager().setInstanceStatus(health);
    }
  }
}

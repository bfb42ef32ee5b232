package muster.spring.lifecycle;

import java.util.function.Supplier;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryProperties;
import org.springframework.cloud.consul.serviceregistry.ConsulRegistration;
import org.springframework.cloud.consul.serviceregistry.ConsulServiceRegistry;

/** The entry of Consul's client. It uses no type of Consul's API, since those differ between the client's versions. */
final class ConsulListing extends RegistrationListing<ConsulRegistration> {
  private final ConsulServiceRegistry registry;
  private final ConsulDiscoveryProperties properties;
  private final Supplier<? extends DiscoveryClient> discovery;

  ConsulListing(Gate gate, ConsulServiceRegistry registry, ConsulDiscoveryProperties properties,
      Supplier<? extends DiscoveryClient> discovery) {
    super(gate, registry);
    this.registry = registry;
    this.properties = properties;
    this.discovery = discovery;
  }

  @Override
  boolean springRegisters() {
    return properties.isRegister();
  }

  @Override
  void letSpringRegister(boolean value) {
    properties.setRegister(value);
  }

  @Override
  boolean isSetAside(ConsulRegistration own) {
    return "OUT_OF_SERVICE".equals(registry.getStatus(own));
  }

  /** Tells instances apart by their addresses, since hosts may share an id. */
  @Override
  boolean hasSuccessor(ConsulRegistration own) {
    return discovery.get().getInstances(own.getServiceId()).stream()
        .filter(other -> !(other.getHost().equals(own.getHost()) && other.getPort() == own.getPort()))
        .anyMatch(other -> !other.getMetadata().containsKey(Stage.MARK));
  }
}

package muster.spring.lifecycle;

import com.alibaba.cloud.nacos.NacosDiscoveryProperties;
import com.alibaba.cloud.nacos.NacosServiceManager;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.naming.pojo.Instance;
import java.util.stream.Stream;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/** The entry of Nacos's client. */
final class NacosListing extends RegistrationListing<Registration> {
  private final NacosDiscoveryProperties properties;
  private final NacosServiceManager nacos;

  NacosListing(Gate gate, ServiceRegistry<Registration> registry, NacosDiscoveryProperties properties,
      NacosServiceManager nacos) {
    super(gate, registry);
    this.properties = properties;
    this.nacos = nacos;
  }

  @Override
  boolean springRegisters() {
    return properties.isRegisterEnabled();
  }

  @Override
  void letSpringRegister(boolean value) {
    properties.setRegisterEnabled(value);
  }

  @Override
  boolean isSetAside(Registration own) {
    return listed(own).noneMatch(instance -> isAt(instance, own));
  }

  @Override
  boolean hasSuccessor(Registration own) {
    return listed(own).anyMatch(other -> other.isHealthy() && other.getWeight() > 0 && !isAt(other, own)
        && !other.containsMetadata(Stage.MARK));
  }

  /** Asks a node each time, and subscribes to nothing. */
  private Stream<Instance> listed(Registration own) {
    try {
      return nacos.getNamingService().getAllInstances(own.getServiceId(), properties.getGroup(), false).stream()
          .filter(Instance::isEnabled);
    } catch (NacosException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean isAt(Instance instance, Registration own) {
    return instance.getIp().equals(own.getHost()) && instance.getPort() == own.getPort();
  }
}

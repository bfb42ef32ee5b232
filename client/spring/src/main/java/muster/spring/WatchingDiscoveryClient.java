package muster.spring;

import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.util.ArrayList;
import java.util.List;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClient;

/** Answers from the starter's lists. */
class WatchingDiscoveryClient extends EurekaDiscoveryClient {
  private final Discovery discovery;

  WatchingDiscoveryClient(EurekaClient client, EurekaClientConfig config, Discovery discovery) {
    super(client, config);
    this.discovery = discovery;
  }

  @Override
  public List<ServiceInstance> getInstances(String vip) {
    return new ArrayList<>(discovery.instances(vip).orElseGet(() -> {
      discovery.follow(vip).join();
      return discovery.bestList(vip, discovery.needsEurekasList() ? super.getInstances(vip) : List.of());
    }));
  }

  @Override
  public List<String> getServices() {
    if (Callers.isHealthCheck()) {
      return discovery.defersFetches() ? discovery.services(List.of()) : super.getServices();
    }
    discovery.followServices().join();
    return discovery.services(discovery.needsEurekasList() ? super.getServices() : List.of());
  }
}

package muster.spring;

import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.util.ArrayList;
import java.util.List;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClient;

/** Answers from muster's stream, or else from Eureka's list. */
class WatchingDiscoveryClient extends EurekaDiscoveryClient {
  private final Discovery discovery;

  WatchingDiscoveryClient(EurekaClient client, EurekaClientConfig config, Discovery discovery) {
    super(client, config);
    this.discovery = discovery;
  }

  @Override
  public List<ServiceInstance> getInstances(String vip) {
    List<ServiceInstance> watched = discovery.instances(vip).orElseGet(() -> {
      List<ServiceInstance> fetched = super.getInstances(vip);
      discovery.follow(vip, !fetched.isEmpty()).join();
      return discovery.bestList(vip, fetched);
    });
    return new ArrayList<>(watched);
  }

  @Override
  public List<String> getServices() {
    List<String> fetched = super.getServices();
    if (HealthIndicators.areCalling()) {
      return discovery.servicesAtHand(fetched);
    }
    discovery.followServices().join();
    return discovery.services(fetched);
  }
}

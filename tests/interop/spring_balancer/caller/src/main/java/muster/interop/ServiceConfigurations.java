package muster.interop;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.loadbalancer.core.RandomLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Configurations of single services. Inside a class that Spring scans, they would apply to all. */
public interface ServiceConfigurations {
  class Hints {
    @Bean
    ServiceInstanceListSupplier hints(ConfigurableApplicationContext context) {
      return ServiceInstanceListSupplier.builder().withBlockingDiscoveryClient().withCaching().withHints()
          .build(context);
    }
  }

  class OwnBalancer {
    @Bean
    ReactorLoadBalancer<ServiceInstance> randomBalancer(ConfigurableApplicationContext context) {
      return new RandomLoadBalancer(context.getBeanProvider(ServiceInstanceListSupplier.class), "own");
    }
  }
}

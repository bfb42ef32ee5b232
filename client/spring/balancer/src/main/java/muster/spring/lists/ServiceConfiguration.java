package muster.spring.lists;

import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

/** The beans in the load balancer's context of each service. There they hide the application's discovery clients. */
public class ServiceConfiguration {
  @Bean
  ServiceLookups musterLookups(ApplicationContext context, Lists lists) {
    return new ServiceLookups(context, lists);
  }

  @Bean
  @Primary
  DiscoveryClient musterFollowingClient(ServiceLookups lookups) {
    return lookups.blocking();
  }

  @Bean
  @Primary
  @ConditionalOnBean(value = ReactiveDiscoveryClient.class, search = SearchStrategy.ANCESTORS)
  ReactiveDiscoveryClient musterFollowingReactiveClient(ServiceLookups lookups) {
    return lookups.reactive();
  }
}

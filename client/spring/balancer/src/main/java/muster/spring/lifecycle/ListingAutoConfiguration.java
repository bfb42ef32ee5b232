package muster.spring.lifecycle;

import com.alibaba.cloud.nacos.NacosDiscoveryProperties;
import com.alibaba.cloud.nacos.NacosServiceManager;
import com.alibaba.cloud.nacos.registry.NacosAutoServiceRegistration;
import com.alibaba.cloud.nacos.registry.NacosServiceRegistry;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.shared.transport.jersey.TransportClientFactories;
import muster.spring.balancer.IfOn;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryClient;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryProperties;
import org.springframework.cloud.consul.serviceregistry.ConsulAutoServiceRegistration;
import org.springframework.cloud.consul.serviceregistry.ConsulServiceRegistry;
import org.springframework.cloud.netflix.eureka.serviceregistry.EurekaAutoServiceRegistration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

/**
 * Declares a {@link Listing} for each client with which Spring registers the instance. It comes last, and names no
 * configuration to follow: that would move Consul's ahead of what it needs, and turn its registration off.
 */
@AutoConfiguration
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@IfOn({Settings.READINESS_SWITCH, Settings.SHUTDOWN_SWITCH})
public class ListingAutoConfiguration {
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(EurekaAutoServiceRegistration.class)
  @ConditionalOnBean(value = EurekaAutoServiceRegistration.class, search = SearchStrategy.CURRENT)
  @ConditionalOnProperty(name = "eureka.client.register-with-eureka", matchIfMissing = true)
  static class WithEureka {
    @Bean
    EurekaListing musterEurekaListing(Gate gate, ObjectProvider<EurekaClient> client) {
      return gate.add(new EurekaListing(gate, client::getObject));
    }

    @Bean
    static BeanPostProcessor musterEurekaTransport(ObjectProvider<EurekaListing> listing) {
      return new BeanPostProcessor() {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
          return bean instanceof TransportClientFactories<?> factories ? listing.getObject().wrap(factories) : bean;
        }
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(ConsulAutoServiceRegistration.class)
  @ConditionalOnBean(value = ConsulAutoServiceRegistration.class, search = SearchStrategy.CURRENT)
  @ConditionalOnProperty(name = "spring.cloud.consul.discovery.register", matchIfMissing = true)
  static class WithConsul {
    @Bean
    @Lazy(false)
    ConsulListing musterConsulListing(Gate gate, ConsulAutoServiceRegistration spring, ConsulServiceRegistry registry,
        ConsulDiscoveryProperties properties, ObjectProvider<ConsulDiscoveryClient> discovery) {
      ConsulListing listing = new ConsulListing(gate, registry, properties, discovery::getObject);
      spring.addRegistrationLifecycle(listing);
      return gate.add(listing);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(NacosAutoServiceRegistration.class)
  @ConditionalOnBean(value = NacosAutoServiceRegistration.class, search = SearchStrategy.CURRENT)
  @ConditionalOnProperty(name = "spring.cloud.nacos.discovery.register-enabled", matchIfMissing = true)
  static class WithNacos {
    @Bean
    @Lazy(false)
    NacosListing musterNacosListing(Gate gate, NacosAutoServiceRegistration spring, NacosServiceRegistry registry,
        NacosDiscoveryProperties properties, NacosServiceManager nacos) {
      NacosListing listing = new NacosListing(gate, registry, properties, nacos);
      spring.addRegistrationLifecycle(listing);
      return gate.add(listing);
    }
  }
}

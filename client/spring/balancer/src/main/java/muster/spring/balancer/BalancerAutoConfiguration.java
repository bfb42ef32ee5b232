package muster.spring.balancer;

import java.util.StringJoiner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Gives muster's balancer to each service that would get Spring's default, and an adapter to each HTTP client. */
@AutoConfiguration
@IfOn("muster.balancer.enabled")
@ConditionalOnClass(name = "org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory")
@ConditionalOnProperty(name = "spring.cloud.loadbalancer.enabled", matchIfMissing = true)
@EnableConfigurationProperties(BalancerProperties.class)
@LoadBalancerClients(defaultConfiguration = DefaultReplacer.class)
public class BalancerAutoConfiguration {
  @Bean
  static Adapters musterAdapters() {
    return new Adapters();
  }

  @Bean
  Feature musterBalancerFeature(BalancerProperties settings, Environment environment) {
    String zone = settings.withStatedZone(environment).zone();
    StringJoiner text = new StringJoiner(", ").add(zone.isEmpty() ? "balancer" : "balancer for the zone " + zone);
    if (settings.retries()) {
      text.add("safe retries");
    }
    if (!settings.connectTimeout().isZero()) {
      text.add(settings.connectMillis() + " ms to connect");
    }
    if (!settings.deadAfter().isZero()) {
      text.add("calls to a silent host end after " + settings.deadAfter().toMillis() + " ms");
    }
    return new Feature(text.toString());
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "feign.Capability")
  static class WithFeign {
    @Bean
    FeignRetryers musterFeignRetryers() {
      return new FeignRetryers();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = {
      "org.springframework.cloud.gateway.filter.GlobalFilter", "reactor.netty.http.client.HttpClient"})
  static class WithGateway {
    @Bean
    FluxGatewayCalls musterGatewayCalls() {
      return new FluxGatewayCalls();
    }
  }
}

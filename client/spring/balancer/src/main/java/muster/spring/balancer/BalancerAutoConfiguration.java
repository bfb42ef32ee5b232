package muster.spring.balancer;

import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** With `muster.balancer.enabled=true`, gives muster's balancer to each service that would get Spring's default. */
@AutoConfiguration
@Conditional(BalancerAutoConfiguration.IsEnabled.class)
@EnableConfigurationProperties(BalancerProperties.class)
public class BalancerAutoConfiguration {
  private static final String LOAD_BALANCER =
      "org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory";

  /** Spring's own condition would take a misspelt `true` for false, in silence. */
  static class IsEnabled implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Binder.get(context.getEnvironment()).bind("muster.balancer.enabled", Boolean.class).orElse(false);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = LOAD_BALANCER)
  @LoadBalancerClients(defaultConfiguration = DefaultReplacer.class)
  static class WithLoadBalancer {}

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnMissingClass(LOAD_BALANCER)
  static class WithoutLoadBalancer implements InitializingBean {
    @Override
    public void afterPropertiesSet() {
      LogFactory.getLog(BalancerAutoConfiguration.class)
          .warn("muster.balancer.enabled has no effect without spring-cloud-starter-loadbalancer; add that dependency");
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = {LOAD_BALANCER, "org.springframework.web.reactive.function.client.WebClient"})
  static class WithWebClient {
    @Bean
    static WebClientCancellations musterWebClientCancellations() {
      return new WebClientCancellations();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = {LOAD_BALANCER, "org.springframework.cloud.gateway.filter.GlobalFilter"})
  static class WithGateway {
    @Bean
    GatewayCancellations musterGatewayCancellations() {
      return new GatewayCancellations();
    }
  }
}

package muster.spring.lists;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Finds the {@link Registry} of an application without the starter. If it has both clients, that is Consul. */
@AutoConfiguration(afterName = {"org.springframework.cloud.consul.discovery.ConsulDiscoveryClientConfiguration",
    "com.alibaba.cloud.nacos.discovery.NacosDiscoveryClientConfiguration"})
@ConditionalOnMissingClass("muster.spring.MusterAutoConfiguration")
@Conditional(RegistryAutoConfiguration.IsEnabled.class)
public class RegistryAutoConfiguration {
  /** Spring's own condition would take a misspelt `true` for false, in silence. */
  static class IsEnabled implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Binder.get(context.getEnvironment()).bind("muster.lists.enabled", Boolean.class).orElse(true);
    }
  }

  @Bean
  @ConditionalOnBean(type = ConsulRegistry.CLIENT)
  Registry musterConsulRegistry(BeanFactory beans) {
    return ConsulRegistry.of(beans);
  }

  /** Nacos's client is found by its name, since its bean is declared as any discovery client. */
  @Bean
  @ConditionalOnBean(name = "nacosDiscoveryClient")
  @ConditionalOnMissingBean(type = ConsulRegistry.CLIENT)
  Registry musterNacosRegistry(BeanFactory beans) {
    return NacosRegistry.of(beans);
  }
}

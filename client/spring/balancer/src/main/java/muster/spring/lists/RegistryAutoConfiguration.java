package muster.spring.lists;

import muster.spring.balancer.IfOn;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;

/** Finds the {@link Registry} of an application without the starter. If it has both clients, that is Consul. */
@AutoConfiguration(afterName = {"org.springframework.cloud.consul.discovery.ConsulDiscoveryClientConfiguration",
    "com.alibaba.cloud.nacos.discovery.NacosDiscoveryClientConfiguration"})
@ConditionalOnMissingClass("muster.spring.MusterAutoConfiguration")
@IfOn("muster.lists.enabled")
public class RegistryAutoConfiguration {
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

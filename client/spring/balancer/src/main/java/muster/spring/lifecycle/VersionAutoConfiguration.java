package muster.spring.lifecycle;

import com.alibaba.cloud.nacos.NacosDiscoveryProperties;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryProperties;
import org.springframework.cloud.netflix.eureka.EurekaInstanceConfigBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Lets each registry's client register the application's version. */
@AutoConfiguration
public class VersionAutoConfiguration {
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(EurekaInstanceConfigBean.class)
  static class WithEureka {
    @Bean
    static BeanPostProcessor musterEurekaVersion(ApplicationContext context) {
      return new VersionMetadata<>(context, EurekaInstanceConfigBean.class, EurekaInstanceConfigBean::getMetadataMap,
          EurekaInstanceConfigBean::setMetadataMap);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(ConsulDiscoveryProperties.class)
  static class WithConsul {
    @Bean
    static BeanPostProcessor musterConsulVersion(ApplicationContext context) {
      return new VersionMetadata<>(context, ConsulDiscoveryProperties.class, ConsulDiscoveryProperties::getMetadata,
          ConsulDiscoveryProperties::setMetadata);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(NacosDiscoveryProperties.class)
  static class WithNacos {
    @Bean
    static BeanPostProcessor musterNacosVersion(ApplicationContext context) {
      return new VersionMetadata<>(context, NacosDiscoveryProperties.class, NacosDiscoveryProperties::getMetadata,
          NacosDiscoveryProperties::setMetadata);
    }
  }
}

package muster.spring;

import com.netflix.appinfo.ApplicationInfoManager;
import com.netflix.appinfo.HealthCheckHandler;
import com.netflix.discovery.AbstractDiscoveryClientOptionalArgs;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.shared.transport.jersey.TransportClientFactories;
import java.util.List;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.cloud.netflix.eureka.CloudEurekaClient;
import org.springframework.cloud.netflix.eureka.EurekaClientAutoConfiguration;
import org.springframework.cloud.util.ProxyUtils;
import org.springframework.context.ApplicationContext;

/**
 * Makes Spring's bean for Eureka's client an {@link OnDemandClient}. A bean of the starter's own would have to repeat
 * Spring's choice of its scope.
 */
final class ClientReplacer implements BeanFactoryPostProcessor {
  private static final String SCOPED = "scopedTarget.eurekaClient";

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    List.of("eurekaClient", SCOPED).stream().filter(beans::containsBeanDefinition)
        .forEach(name -> replace((BeanDefinitionRegistry) beans, name));
  }

  private static void replace(BeanDefinitionRegistry registry, String name) {
    BeanDefinition springs = registry.getBeanDefinition(name);
    if (!String.valueOf(springs.getFactoryBeanName()).startsWith(EurekaClientAutoConfiguration.class.getName())) {
      return;
    }
    RootBeanDefinition ours = new RootBeanDefinition(ClientReplacer.class);
    ours.setUniqueFactoryMethodName("eurekaClient");
    ours.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
    ours.setScope(springs.getScope());
    ours.setLazyInit(springs.isLazyInit());
    ours.setAutowireCandidate(springs.isAutowireCandidate());
    ours.setDestroyMethodName(springs.getDestroyMethodName());
    registry.removeBeanDefinition(name);
    registry.registerBeanDefinition(name, ours);
  }

  static EurekaClient eurekaClient(ApplicationInfoManager manager, EurekaClientConfig config,
      TransportClientFactories<?> transport, ObjectProvider<AbstractDiscoveryClientOptionalArgs<?>> args,
      ObjectProvider<HealthCheckHandler> healthCheck, ApplicationContext context, Discovery discovery) {
    // The client needs the manager while the context closes, when a scoped proxy no longer finds it.
    ApplicationInfoManager plain = AopUtils.isAopProxy(manager) ? ProxyUtils.getTargetObject(manager) : manager;
    EurekaClient client = discovery.defersFetches()
        ? new OnDemandClient(plain, config, transport, args.getIfAvailable(), context, discovery)
        : new CloudEurekaClient(plain, config, transport, args.getIfAvailable(), context);
    if (context.containsBeanDefinition(SCOPED)) { // as Spring does, for the client that a refresh makes
      client.registerHealthCheck(healthCheck.getIfAvailable());
    }
    return client;
  }
}

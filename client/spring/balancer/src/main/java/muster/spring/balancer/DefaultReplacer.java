package muster.spring.balancer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientConfiguration;
import org.springframework.cloud.loadbalancer.core.NoopServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Replaces Spring's default balancer in the context of one service, once all configurations are read. A bean with a
 * condition would not do: default configurations are read in no fixed order, so it could displace another balancer.
 * It is public for the code that Spring's AOT processing generates.
 */
public final class DefaultReplacer implements BeanFactoryPostProcessor {
  private static final String DEFAULT_BEAN = "reactorServiceInstanceLoadBalancer";
  private static final boolean HAS_MICROMETER =
      ClassUtils.isPresent("io.micrometer.core.instrument.MeterRegistry", DefaultReplacer.class.getClassLoader());
  private static final Log LOG = LogFactory.getLog(DefaultReplacer.class);

  DefaultReplacer() {}

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    String service = LoadBalancerClientFactory.getName(beans.getBean(Environment.class));
    if (hasSpringsDefault(beans) && beans instanceof BeanDefinitionRegistry registry) {
      registry.removeBeanDefinition(DEFAULT_BEAN);
      // Spring's AOT processing can generate code for a factory method, but not for a lambda.
      RootBeanDefinition ours = new RootBeanDefinition(DefaultReplacer.class);
      ours.setUniqueFactoryMethodName("balancer");
      ours.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
      registry.registerBeanDefinition(DEFAULT_BEAN, ours);
    } else if (beans.getBeanNamesForType(MusterLoadBalancer.class, true, false).length == 0) {
      String[] own = BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ReactorLoadBalancer.class, true, false);
      LOG.info("Calls to " + service + " keep their own balancer, " + String.join(", ", own)
          + ": muster's replaces only Spring's default");
    }
  }

  private static boolean hasSpringsDefault(ConfigurableListableBeanFactory beans) {
    return beans.containsBeanDefinition(DEFAULT_BEAN)
        && beans.getBeanDefinition(DEFAULT_BEAN) instanceof AnnotatedBeanDefinition definition
        && definition.getFactoryMethodMetadata() != null
        && LoadBalancerClientConfiguration.class.getName()
            .equals(definition.getFactoryMethodMetadata().getDeclaringClassName());
  }

  static MusterLoadBalancer balancer(BeanFactory beans, Environment environment) {
    String service = LoadBalancerClientFactory.getName(environment);
    BalancerProperties settings = beans.getBean(BalancerProperties.class).withStatedZone(environment);
    String header = settings.service(service).keyHeader();
    LOG.info("Calls to " + service + " use muster's balancer, with the policy "
        + (header == null ? "automatic" : "consistent_hash and the key header " + header));
    long start = System.nanoTime();
    return new MusterLoadBalancer(service, settings,
        () -> beans.getBeanProvider(ServiceInstanceListSupplier.class)
            .getIfAvailable(NoopServiceInstanceListSupplier::new),
        () -> System.nanoTime() - start, HAS_MICROMETER ? Metrics.ejectionCounter(service, beans) : () -> {},
        beans.getBeanProvider(CallListener.class).getIfUnique(() -> CallListener.NONE));
  }

  /** A class of its own, which is loaded only if the application has Micrometer. */
  private static final class Metrics {
    static Runnable ejectionCounter(String service, BeanFactory beans) {
      MeterRegistry registry = beans.getBeanProvider(MeterRegistry.class).getIfUnique();
      if (registry == null) {
        return () -> {};
      }
      return Counter.builder("muster.balancer.ejections").tag("service", service)
          .description("Ejections of instances whose calls fail").register(registry)::increment;
    }
  }
}

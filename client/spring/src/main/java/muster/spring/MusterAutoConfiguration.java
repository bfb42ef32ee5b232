package muster.spring;

import com.netflix.appinfo.EurekaInstanceConfig;
import com.netflix.discovery.AbstractDiscoveryClientOptionalArgs;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.util.Optional;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.cloud.client.ConditionalOnBlockingDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnReactiveDiscoveryEnabled;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClient;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClientConfiguration;
import org.springframework.cloud.netflix.eureka.reactive.EurekaReactiveDiscoveryClient;
import org.springframework.cloud.netflix.eureka.reactive.EurekaReactiveDiscoveryClientConfiguration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Replaces Spring's discovery clients for Eureka. Adding clients would not do: Spring takes the first list that is not
 * empty, so Eureka's old copy would bring back the last instance of a service after it was drained.
 */
@AutoConfiguration(
    before = {EurekaDiscoveryClientConfiguration.class, EurekaReactiveDiscoveryClientConfiguration.class})
@ConditionalOnDiscoveryEnabled
@ConditionalOnProperty(name = "eureka.client.enabled", matchIfMissing = true)
@Conditional({MusterAutoConfiguration.IsEnabled.class, MusterAutoConfiguration.WantsLists.class})
@PropertySource(name = MusterAutoConfiguration.DEFAULTS, value = "classpath:muster/spring/timeouts.properties")
public class MusterAutoConfiguration {
  static final String DEFAULTS = "muster's defaults";

  /** Spring would rank the defaults above the program's own {@code @PropertySource} and default properties. */
  @Bean
  static BeanFactoryPostProcessor musterDefaultsLast(ConfigurableEnvironment environment) {
    MutablePropertySources sources = environment.getPropertySources();
    return beans -> Optional.ofNullable(sources.get(DEFAULTS)).ifPresent(sources::addLast);
  }

  @Bean
  static RegistrationScope musterRegistrationScope(ConfigurableApplicationContext context) {
    return new RegistrationScope(context);
  }

  @Bean
  static RandomPortIds musterRandomPortIds(Environment environment) {
    return new RandomPortIds(environment);
  }

  @Bean
  static BalancerCaches musterBalancerCaches() {
    return new BalancerCaches();
  }

  @Bean
  @Conditional(IsWatchOnly.class)
  static WithoutFetches musterWithoutFetches(BeanFactory beans) {
    return new WithoutFetches(beans);
  }

  @Bean
  Discovery musterDiscovery(EurekaClientConfig config, ObjectProvider<AbstractDiscoveryClientOptionalArgs<?>> tls,
      ObjectProvider<EurekaInstanceConfig> instance, ApplicationEventPublisher publisher, BalancerCaches caches,
      Environment environment) {
    EurekaInstanceConfig own = instance.getIfUnique();
    Nodes nodes = new Nodes(config, tls.getIfUnique(), own == null ? null : own.getAppname());
    Settings settings = Settings.of(environment, nodes::roots);
    Discovery discovery = new Discovery(config, settings, nodes, publisher, caches::changed);
    LogFactory.getLog(MusterAutoConfiguration.class).info("muster's starter has "
        + (settings.cacheDir() == null ? "no cache folder" : "the cache folder " + settings.cacheDir().toAbsolutePath())
        + ", and " + Settings.WATCH_ONLY + " is " + (discovery.watchOnly() ? "on" : "off"));
    return discovery;
  }

  static class IsEnabled implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Settings.isEnabled(context.getEnvironment());
    }
  }

  static class IsWatchOnly implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Settings.isWatchOnly(context.getEnvironment());
    }
  }

  /** A program that has turned Eureka's fetches off wants no lists, unless it asks for the starter's alone. */
  static class WantsLists extends AnyNestedCondition {
    WantsLists() {
      super(ConfigurationPhase.PARSE_CONFIGURATION);
    }

    @ConditionalOnProperty(name = "eureka.client.fetch-registry", matchIfMissing = true)
    static class Fetches {}

    @Conditional(IsWatchOnly.class)
    static class WatchesOnly {}
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBlockingDiscoveryEnabled
  static class Blocking {
    @Bean
    @ConditionalOnMissingBean
    EurekaDiscoveryClient discoveryClient(EurekaClient client, EurekaClientConfig config, Discovery discovery) {
      return new WatchingDiscoveryClient(client, config, discovery);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnReactiveDiscoveryEnabled
  static class Reactive {
    @Bean
    @ConditionalOnMissingBean
    EurekaReactiveDiscoveryClient eurekaReactiveDiscoveryClient(EurekaClient client, EurekaClientConfig config,
        Discovery discovery) {
      return new WatchingReactiveDiscoveryClient(client, config, discovery);
    }
  }
}

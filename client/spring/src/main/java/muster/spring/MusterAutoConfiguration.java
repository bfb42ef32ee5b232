package muster.spring;

import com.netflix.appinfo.EurekaInstanceConfig;
import com.netflix.discovery.AbstractDiscoveryClientOptionalArgs;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.nio.file.Path;
import java.util.Optional;
import muster.spring.balancer.CallListener;
import muster.spring.balancer.Feature;
import muster.spring.balancer.IfOn;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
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
@IfOn(Settings.ENABLED)
@Conditional(MusterAutoConfiguration.WantsLists.class)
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
  static ClosedLast musterClosedLast() {
    return new ClosedLast();
  }

  @Bean(destroyMethod = "")
  Discovery musterDiscovery(EurekaClientConfig config, ObjectProvider<AbstractDiscoveryClientOptionalArgs<?>> tls,
      ObjectProvider<EurekaInstanceConfig> instance, ApplicationEventPublisher publisher, BalancerCaches caches,
      Environment environment) {
    EurekaInstanceConfig own = instance.getIfUnique();
    Nodes nodes = new Nodes(config, tls.getIfUnique(), own == null ? null : own.getAppname());
    return new Discovery(config, Settings.of(environment, nodes::roots), nodes, publisher, caches::changed);
  }

  /** It closes with the {@link Discovery}. */
  @Bean(destroyMethod = "")
  CallListener musterReporter(Discovery discovery) {
    return discovery.reporter();
  }

  @Bean
  Feature musterStreamFeature(Discovery discovery) {
    return discovery.applies() ? new Feature("lists by stream") : null;
  }

  @Bean
  Feature musterDiskFeature(Discovery discovery, Environment environment) {
    Path folder = Settings.of(environment, discovery.nodes()::roots).cacheDir();
    return discovery.applies() && folder != null ? new Feature("lists on disk in " + folder.toAbsolutePath()) : null;
  }

  static class AsksForWatchOnly implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Settings.asksForWatchOnly(context.getEnvironment());
    }
  }

  /** A program that has turned Eureka's fetches off wants no lists, unless it asks for the starter's alone. */
  static class WantsLists extends AnyNestedCondition {
    WantsLists() {
      super(ConfigurationPhase.PARSE_CONFIGURATION);
    }

    @ConditionalOnProperty(name = "eureka.client.fetch-registry", matchIfMissing = true)
    static class Fetches {}

    @Conditional(AsksForWatchOnly.class)
    static class WatchesOnly {}
  }

  /** A client that the program has made itself fetches as usual. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnMissingBean(value = EurekaClient.class, search = SearchStrategy.CURRENT)
  static class OnDemand {
    @Bean
    static ClientReplacer musterClientReplacer() {
      return new ClientReplacer();
    }

    @Bean
    Feature musterOnDemandFeature(Discovery discovery) {
      return discovery.defersFetches() ? new Feature("fetching only what is called") : null;
    }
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

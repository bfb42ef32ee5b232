package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import muster.spring.balancer.Feature;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.loadbalancer.cache.DefaultLoadBalancerCacheManager;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheProperties;
import org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration;
import org.springframework.cloud.loadbalancer.core.CachingServiceInstanceListSupplier;
import org.springframework.cloud.netflix.eureka.EurekaClientConfigBean;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClient;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClientConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;

/** Which beans a program gets with which settings, in a context with Spring's own configurations. */
class MusterAutoConfigurationTest {
  private final EurekaClient eureka = (EurekaClient) Proxy.newProxyInstance(getClass().getClassLoader(),
      new Class<?>[] {EurekaClient.class}, (proxy, method, given) -> method.getName().equals("hashCode") ? 0 : null);
  private final ApplicationContextRunner runner = new ApplicationContextRunner()
      .withInitializer(context -> context.getBeanFactory().setConversionService(new ApplicationConversionService()))
      .withBean(EurekaClient.class, () -> eureka)
      .withBean(EurekaClientConfig.class, EurekaClientConfigBean::new)
      .withConfiguration(AutoConfigurations.of(EurekaDiscoveryClientConfiguration.class,
          LoadBalancerCacheAutoConfiguration.class, MusterAutoConfiguration.class));

  @Test
  void everyBeanOfTheContextWithoutTheStarterIsThereWithItsType() {
    runner.withPropertyValues("muster.watch.enabled=false").run(without -> runner.run(with -> {
      assertThat(with).getBean(DiscoveryClient.class).isInstanceOf(WatchingDiscoveryClient.class);
      assertThat(without).hasSingleBean(LoadBalancerCacheManager.class);
      for (String name : without.getBeanDefinitionNames()) {
        assertThat(with.getBean(name)).as(name).isInstanceOf(ClassUtils.getUserClass(without.getBean(name)));
      }
    }));
  }

  @Test
  @Timeout(60)
  void changesEmptyTheCacheOfTheBalancerAlsoOfListsThatAreStoredLate() {
    runner.run(context -> {
      Cache cache = context.getBean(LoadBalancerCacheManager.class)
          .getCache(CachingServiceInstanceListSupplier.SERVICE_INSTANCE_CACHE_NAME);
      cache.put("orders", List.of());
      context.getBean(BalancerCaches.class).changed();
      assertThat(cache.get("orders")).isNull();
      cache.put("orders", List.of());
      long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(30); // before the entry expires by itself
      while (cache.get("orders") != null && System.nanoTime() < endNs) {
        Thread.onSpinWait();
      }
      assertThat(cache.get("orders")).isNull();
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"muster.watch.enabled", "eureka.client.enabled", "eureka.client.fetch-registry",
      "spring.cloud.discovery.enabled"})
  void eachSwitchTurnsAllOfTheStarterOff(String setting) {
    runner.withPropertyValues(setting + "=false").run(
        context -> assertThat(context).doesNotHaveBean(Discovery.class).hasSingleBean(LoadBalancerCacheManager.class));
  }

  @ParameterizedTest
  @ValueSource(strings = {"muster.watch.only=false", "eureka.client.registry-refresh-single-vip-address=orders",
      "eureka.client.backup-registry-impl=Mine"})
  void someSettingsLetEurekasClientFetchFromTheStart(String setting) {
    runner.run(context -> assertThat(context.getBean(Discovery.class).defersFetches()).isTrue());
    runner.withPropertyValues(setting)
        .run(context -> assertThat(context.getBean(Discovery.class).defersFetches()).isFalse());
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "on", "1", "true "})
  void watchOnlyTakesEachOfSpringsBooleans(String value) {
    MapPropertySource own = new MapPropertySource("own", Map.of(Settings.WATCH_ONLY, value));
    runner.withInitializer(context -> context.getEnvironment().getPropertySources().addFirst(own))
        .withPropertyValues("eureka.client.fetch-registry=false")
        .run(context -> assertThat(context.getBean(Discovery.class).defersFetches()).isTrue());
  }

  @Test
  void beansCanLookServicesUpWhileTheyAreDestroyed() {
    try (PlayedNode node = new PlayedNode()) {
      AtomicReference<Discovery> discovery = new AtomicReference<>();
      runner.withBean(DisposableBean.class, () -> () -> discovery.get().follow("audit").join()).run(context -> {
        context.getBean(EurekaClientConfigBean.class).setServiceUrl(node.config.getServiceUrl());
        discovery.set(context.getBean(Discovery.class));
      });
      assertThat(node.paths).contains("/v1/watch");
    }
  }

  @Test
  void theStarterIsOffWithAnyFalseAndTyposStopTheStart() {
    runner.withPropertyValues("muster.watch.enabled=off")
        .run(context -> assertThat(context).doesNotHaveBean(Discovery.class));
    runner.withPropertyValues("muster.watch.enabled=ture")
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("'muster.watch.enabled'"));
  }

  @Test
  void theCacheFolderComesFromThePropertyOrElseFromTheEnvironment() {
    StandardEnvironment environment = new StandardEnvironment();
    String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    environment.getPropertySources()
        .replace(name, new SystemEnvironmentPropertySource(name, Map.of("MUSTER_CACHE_DIR", "lists")));
    assertThat(Settings.of(environment, List::of)).isEqualTo(new Settings(true, Path.of("lists")));
    environment.getPropertySources().addFirst(new MapPropertySource("own", Map.of("muster.cache-dir", "")));
    assertThat(Settings.of(environment, List::of)).isEqualTo(new Settings(true, null));
  }

  @Test
  void theFeaturesNameTheFolderButNoClientThatTheProgramHasMade(@TempDir Path folder) {
    runner.withPropertyValues("muster.cache-dir=none").run(context ->
        assertThat(context.getBeanProvider(Feature.class).stream()).extracting(Feature::text)
            .containsExactly("lists by stream"));
    runner.withPropertyValues("muster.cache-dir=" + folder).run(context ->
        assertThat(context.getBeanProvider(Feature.class).stream()).extracting(Feature::text)
            .containsExactlyInAnyOrder("lists by stream", "lists on disk in " + folder));
  }

  @Test
  void timeoutsOfTheProgramStay() {
    runner.withPropertyValues("eureka.client.timeout.socket-timeout=60000").run(context -> {
      assertThat(context.getEnvironment().getProperty("eureka.client.timeout.socket-timeout")).isEqualTo("60000");
      assertThat(context.getEnvironment().getProperty("eureka.client.timeout.connect-timeout")).isEqualTo("5000");
    });
  }

  @Configuration(proxyBeanMethods = false)
  @PropertySource("classpath:own-timeout.properties")
  static class WithOwnFile {}

  @Test
  void timeoutsFromThePropertySourceOfTheProgramStay() {
    runner.withUserConfiguration(WithOwnFile.class).run(context ->
        assertThat(context.getEnvironment().getProperty("eureka.client.timeout.socket-timeout")).isEqualTo("60000"));
  }

  @Test
  void beansOfTheProgramStay() {
    EurekaDiscoveryClient own = new EurekaDiscoveryClient(eureka, new EurekaClientConfigBean());
    runner.withBean(EurekaDiscoveryClient.class, () -> own)
        .withBean("defaultLoadBalancerCacheManager", LoadBalancerCacheManager.class,
            () -> new DefaultLoadBalancerCacheManager(new LoadBalancerCacheProperties()))
        .run(context -> assertThat(context).hasSingleBean(LoadBalancerCacheManager.class)
            .getBean(DiscoveryClient.class).isSameAs(own));
  }
}

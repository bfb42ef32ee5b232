package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.shared.Applications;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.Status;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClient;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.discovery.health.DiscoveryClientHealthIndicator;
import org.springframework.cloud.client.discovery.health.DiscoveryClientHealthIndicatorProperties;
import org.springframework.cloud.client.discovery.health.reactive.ReactiveDiscoveryClientHealthIndicator;
import org.springframework.cloud.netflix.eureka.EurekaClientConfigBean;

/** A health check costs the registry nothing. Spring's own indicators call, and the test looks for the poller. */
class HealthIndicatorsTest {
  private final EurekaClient eureka = (EurekaClient) Proxy.newProxyInstance(getClass().getClassLoader(),
      new Class<?>[] {EurekaClient.class}, (proxy, method, given) -> new Applications());
  private final DiscoveryClientHealthIndicatorProperties properties = new DiscoveryClientHealthIndicatorProperties();

  private static List<Thread> pollers() {
    return Thread.getAllStackTraces().keySet().stream().filter(one -> one.getName().equals("muster-services")).toList();
  }

  private Health health(DiscoveryClient client) {
    var beans = new StaticListableBeanFactory(Map.of("client", new CompositeDiscoveryClient(List.of(client))));
    var indicator = new DiscoveryClientHealthIndicator(beans.getBeanProvider(DiscoveryClient.class), properties);
    indicator.onApplicationEvent(new InstanceRegisteredEvent<>(this, null));
    return indicator.health();
  }

  private Health health(ReactiveDiscoveryClient client) {
    var indicator = new ReactiveDiscoveryClientHealthIndicator(client, properties);
    indicator.onApplicationEvent(new InstanceRegisteredEvent<>(this, null));
    return indicator.health().block();
  }

  @ParameterizedTest
  @CsvSource({"false, true", "false, false", "true, true", "true, false"})
  void onlyOtherCallersStartThePoller(boolean isReactive, boolean useServicesQuery) {
    properties.setUseServicesQuery(useServicesQuery);
    List<Thread> earlier = pollers();
    try (PlayedNode node = new PlayedNode()) {
      node.responses.put("/v1/services", PlayedNode.reply(200, "{\"services\": []}"));
      EurekaClientConfigBean config = node.config;
      Nodes nodes = new Nodes(config, null, null);
      try (Discovery discovery = new Discovery(config, new Settings(true, null), nodes, event -> {}, () -> {})) {
        var blocking = new WatchingDiscoveryClient(eureka, config, discovery);
        var reactive = new WatchingReactiveDiscoveryClient(eureka, config, discovery);
        assertThat((isReactive ? health(reactive) : health(blocking)).getStatus()).isEqualTo(Status.UP);
        assertThat(pollers()).isSubsetOf(earlier);
        assertThat(isReactive ? reactive.getServices().collectList().block() : blocking.getServices()).isEmpty();
        assertThat(pollers()).anyMatch(one -> !earlier.contains(one));
      }
    }
  }
}

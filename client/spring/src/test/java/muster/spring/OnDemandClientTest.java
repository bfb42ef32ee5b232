package muster.spring;

import static muster.spring.Events.infos;
import static muster.spring.PlayedNode.eventually;
import static muster.spring.PlayedNode.reply;
import static org.assertj.core.api.Assertions.assertThat;

import com.netflix.discovery.CacheRefreshedEvent;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaEvent;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistrationAutoConfiguration;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.cloud.netflix.eureka.CloudEurekaClient;
import org.springframework.cloud.netflix.eureka.EurekaClientAutoConfiguration;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClientConfiguration;
import org.springframework.cloud.netflix.eureka.EurekaHealthIndicator;
import org.springframework.cloud.netflix.eureka.config.DiscoveryClientOptionalArgsConfiguration;
import org.springframework.cloud.netflix.eureka.serviceregistry.EurekaAutoServiceRegistration;
import org.springframework.context.ApplicationContext;

/** Who begins the full fetch, and what the first reader gets. Spring's own beans talk to a played server. */
@Timeout(120)
class OnDemandClientTest {
  private static final String ALL = "/eureka/apps/";
  private static final String OWN = "/eureka/apps/SHOP/me";

  private final PlayedNode node = new PlayedNode();
  private final ApplicationContextRunner runner = new ApplicationContextRunner()
      .withInitializer(context -> context.getBeanFactory().setConversionService(new ApplicationConversionService()))
      .withPropertyValues("spring.application.name=shop", "eureka.instance.instance-id=me", "muster.cache-dir=none",
          "eureka.client.service-url.defaultZone=" + node.config.getServiceUrl().get("defaultZone"),
          "eureka.client.registry-fetch-interval-seconds=1", "eureka.client.disable-delta=true")
      .withConfiguration(AutoConfigurations.of(UtilAutoConfiguration.class, RefreshAutoConfiguration.class,
          AutoServiceRegistrationAutoConfiguration.class, DiscoveryClientOptionalArgsConfiguration.class,
          EurekaClientAutoConfiguration.class, EurekaDiscoveryClientConfiguration.class,
          MusterAutoConfiguration.class));

  @BeforeEach
  void start() throws IOException {
    node.responses.put("/eureka/apps/SHOP", reply(204, ""));
    node.responses.put(OWN, reply(200, "{\"instance\": {\"status\": \"UP\"}}"));
    registryHas("a");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void registryHas(String id) throws IOException {
    String all =
        """
        {"applications": {"versions__delta": 1, "application": [{"name": "ORDERS", "instance": [%s]}]}}\
        """;
    node.responses.put(ALL, reply(200, all.formatted(EurekaJson.write(infos("orders", id).get(0)))));
  }

  private static Status health(ApplicationContext context) {
    return context.getBean(EurekaHealthIndicator.class).health().getStatus();
  }

  static Stream<Function<EurekaClient, List<?>>> reads() {
    return Stream.of(client -> client.getApplications().getInstancesByVirtualHostName("orders"),
        client -> client.getApplications("any").getRegisteredApplications("orders").getInstances(),
        client -> client.getApplicationsForARegion(null).getInstancesByVirtualHostName("orders"),
        client -> client.getApplication("orders").getInstances(),
        client -> client.getInstancesById("a"),
        client -> client.getInstancesByVipAddress("orders", false),
        client -> client.getInstancesByVipAddressAndAppName("orders", "orders", false),
        client -> List.of(client.getNextServerFromEureka("orders", false)));
  }

  @ParameterizedTest
  @MethodSource("reads")
  void theFirstReadGetsTheInstances(Function<EurekaClient, List<?>> read) {
    runner.run(context -> {
      assertThat(node.paths).doesNotContain(ALL);
      assertThat(read.apply(context.getBean(EurekaClient.class))).extracting("id").containsExactly("a");
    });
  }

  @Test
  void listenersHearOfEachFetchAndReadersStayCurrent() {
    runner.withPropertyValues("eureka.client.refresh.enable=false").run(context -> {
      BlockingQueue<EurekaEvent> events = new LinkedBlockingQueue<>();
      CloudEurekaClient client = context.getBean(CloudEurekaClient.class);
      client.registerEventListener(events::add);
      assertThat(events.take()).isInstanceOf(CacheRefreshedEvent.class);
      registryHas("b");
      eventually(() -> assertThat(client.getInstancesById("b")).hasSize(1));
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"usual=true", "eureka.client.refresh.enable=true", "eureka.client.refresh.enable=false"})
  void registrationsRefreshesAndHealthChecksFetchNothingButShowDrains(String setting) {
    runner.withPropertyValues(setting).run(context -> {
      context.getBean(EurekaAutoServiceRegistration.class).start();
      context.getBean(RefreshScope.class).refreshAll();
      assertThat(health(context)).isEqualTo(Status.UP);
      node.responses.put(OWN, reply(200, "{\"instance\": {\"status\": \"OUT_OF_SERVICE\"}}"));
      eventually(() -> assertThat(health(context)).isEqualTo(Status.OUT_OF_SERVICE));
      node.responses.put(OWN, reply(503, ""));
      eventually(() -> assertThat(health(context)).as("as Spring's, without a registry").isEqualTo(Status.UP));
      assertThat(node.paths).doesNotContain(ALL);
    });
  }

  @Test
  void withoutWatchOnlyTheClientFetchesAsItIsMade() {
    runner.withPropertyValues("muster.watch.only=false").run(context -> {
      context.getBean(EurekaClient.class).getApplicationInfoManager();
      assertThat(node.paths).contains(ALL);
    });
  }

  @Test
  void lookupsUseEurekasListWhereOnlyItsClientIsLetIn() {
    node.otherwise = 401;
    runner.run(context ->
        assertThat(Events.ids(context.getBean(DiscoveryClient.class).getInstances("orders"))).containsExactly("a"));
  }
}

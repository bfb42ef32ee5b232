package muster.spring.lists;

import static muster.spring.lists.PlayedConsul.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.ecwid.consul.v1.OperationException;
import com.ecwid.consul.v1.agent.model.NewService;
import java.io.IOException;
import java.util.List;
import muster.spring.balancer.Feature;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClientAutoConfiguration;
import org.springframework.cloud.client.discovery.composite.reactive.ReactiveCompositeDiscoveryClientAutoConfiguration;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryClientAutoConfiguration;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.consul.ConsulAutoConfiguration;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryClientConfiguration;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryProperties;
import org.springframework.cloud.consul.discovery.ConsulServiceInstance;
import org.springframework.cloud.consul.discovery.reactive.ConsulReactiveDiscoveryClientConfiguration;
import org.springframework.cloud.consul.serviceregistry.ConsulRegistration;
import org.springframework.cloud.consul.serviceregistry.ConsulServiceRegistry;
import org.springframework.cloud.consul.serviceregistry.ConsulServiceRegistryAutoConfiguration;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration;
import org.springframework.cloud.loadbalancer.core.DiscoveryClientServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.web.client.RestTemplate;

/** Spring's load balancer and its Consul client, with a played node. Spring's cache would keep a list for an hour. */
class ListsAutoConfigurationTest {
  private static final String BLOCKING = "spring.cloud.discovery.reactive.enabled=false";
  private static final String REACTIVE = "spring.cloud.discovery.reactive.enabled=true";
  private static final String READ = "passing=";

  private PlayedConsul node;
  private ApplicationContextRunner runner;

  @LoadBalancerClient(name = "orders", configuration = OwnSupplier.class)
  static class WithOwnSupplier {}

  static class OwnSupplier {
    @Bean
    ServiceInstanceListSupplier own(DiscoveryClient client, Environment environment) {
      return new DiscoveryClientServiceInstanceListSupplier(client, environment);
    }
  }

  @BeforeEach
  void start() throws IOException {
    node = new PlayedConsul();
    node.list("a1");
    runner = new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(UtilAutoConfiguration.class,
            ConsulAutoConfiguration.class, ConsulDiscoveryClientConfiguration.class,
            ConsulReactiveDiscoveryClientConfiguration.class, ConsulServiceRegistryAutoConfiguration.class,
            SimpleDiscoveryClientAutoConfiguration.class, CompositeDiscoveryClientAutoConfiguration.class,
            ReactiveCompositeDiscoveryClientAutoConfiguration.class, LoadBalancerAutoConfiguration.class,
            LoadBalancerCacheAutoConfiguration.class, RegistryAutoConfiguration.class, ListsAutoConfiguration.class))
        .withPropertyValues("spring.cloud.consul.host=127.0.0.1", "spring.cloud.consul.port=" + node.port(),
            "spring.cloud.inetutils.ignored-interfaces=.*", "spring.cloud.loadbalancer.cache.ttl=1h");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private static List<ServiceInstance> list(ApplicationContext context, String service) {
    return context.getBean(LoadBalancerClientFactory.class).getInstance(service, ServiceInstanceListSupplier.class)
        .get().blockFirst();
  }

  private static void awaitIds(ApplicationContext context, String... ids) {
    eventually(() -> assertThat(list(context, "orders")).extracting(ServiceInstance::getInstanceId).containsOnly(ids));
  }

  @ParameterizedTest
  @ValueSource(strings = {BLOCKING, REACTIVE})
  void changesArriveAndCallsShareOneListWithoutRequests(String kind) {
    runner.withPropertyValues(kind, "spring.cloud.consul.discovery.acl-token=secret").run(context -> {
      awaitIds(context, "a1");
      node.list("a1", "b1");
      awaitIds(context, "a1", "b1");
      eventually(() -> assertThat(node.requests).last().asString().endsWith("?wait=30s&index=3 secret"));
      int requests = node.requests.size();
      eventually(() -> assertThat(list(context, "orders")).isSameAs(list(context, "orders")));
      assertThat(node.requests).hasSize(requests);
      node.list();
      eventually(() -> assertThat(list(context, "orders")).isEmpty());
    });
  }

  @ParameterizedTest
  @CsvSource({"configurations=zone-preference, b1", "configurations=weighted, b1 c1", "cache.enabled=false, b1 c1",
      "configurations=health-check, b1 c1", "configurations=same-instance-preference, b1 c1",
      "configurations=subset, b1 c1"})
  void springsConfigurationsStay(String setting, String ids) {
    runner.withBean(RestTemplate.class).withPropertyValues(BLOCKING, "spring.cloud.loadbalancer." + setting,
        "spring.cloud.loadbalancer.zone=b", "spring.cloud.loadbalancer.health-check.refetch-instances=true",
        "spring.cloud.loadbalancer.health-check.refetch-instances-interval=200ms").run(context -> {
          awaitIds(context, "a1");
          node.list("b1", "c1");
          awaitIds(context, ids.split(" "));
        });
  }

  @Test
  void anOwnSupplierGetsTheFollowedList() {
    runner.withUserConfiguration(WithOwnSupplier.class).run(context -> {
      assertThat(list(context, "orders")).hasSize(1).isSameAs(list(context, "orders"));
      node.list("b1");
      awaitIds(context, "b1");
    });
  }

  @Test
  void otherDiscoveryClientsStay() {
    node.list();
    runner.withPropertyValues(BLOCKING, "spring.cloud.discovery.client.simple.instances.fixed[0].uri=http://one.test")
        .run(context -> assertThat(list(context, "fixed")).extracting("host").containsExactly("one.test"));
  }

  @Test
  void newTagsCountAsChanges() {
    runner.run(context -> {
      awaitIds(context, "a1");
      node.tag = "new";
      node.list("a1");
      eventually(() -> assertThat(((ConsulServiceInstance) list(context, "orders").get(0)).getTags()).contains("new"));
    });
  }

  @Test
  void listsArePolledIfTheNodeRefusesToWait() {
    node.statusOfQueries = 429;
    runner.run(context -> {
      awaitIds(context, "a1");
      node.list();
      eventually(() -> assertThat(list(context, "orders")).isEmpty());
    });
  }

  @Test
  void anEmptyListCountsOnlyOnceTheNodeIsSure() {
    runner.run(context -> {
      awaitIds(context, "a1");
      eventually(() -> assertThat(node.count("index=2")).isPositive());
      final long reads = node.count(READ);
      node.statusOfQueries = 503;
      node.list();
      eventually(() -> assertThat(node.count(READ)).isGreaterThan(reads + 1));
      assertThat(list(context, "orders")).hasSize(1);
      node.statusOfQueries = 200;
      eventually(() -> assertThat(list(context, "orders")).isEmpty());
    });
  }

  @Test
  void theSwitchesWork() {
    runner.run(context -> assertThat(context.getBeansOfType(Feature.class).values()).extracting(Feature::text)
        .containsExactly("current lists", "start without the registry"));
    runner.withPropertyValues("muster.lists.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(Feature.class).doesNotHaveBean(Lists.class));
    runner.withPropertyValues("muster.lists.enabled=ture").run(context -> assertThat(context).hasFailed());
    runner.withPropertyValues("spring.cloud.consul.discovery.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(Feature.class));
  }

  private static ConsulRegistration registration(ApplicationContext context, String id) {
    NewService service = new NewService();
    service.setId(id);
    return new ConsulRegistration(service, context.getBean(ConsulDiscoveryProperties.class));
  }

  @Test
  void registrationsThatFailAreRepeatedUnlessTheyAreWithdrawn() {
    runner.run(context -> {
      ConsulServiceRegistry registry = context.getBean(ConsulServiceRegistry.class);
      ConsulRegistration withdrawn = registration(context, "withdrawn");
      node.statusOfWrites = 503;
      registry.register(withdrawn);
      assertThatThrownBy(() -> registry.deregister(withdrawn)).isInstanceOf(OperationException.class);
      registry.register(registration(context, "wanted"));
      node.statusOfWrites = 200;
      eventually(() -> assertThat(node.bodies).filteredOn(body -> body.contains("wanted")).hasSizeGreaterThan(1));
      assertThat(node.bodies).filteredOn(body -> body.contains("withdrawn")).hasSize(1);
    });
  }

  @ParameterizedTest
  @CsvSource({"403, muster.lists.enabled=true", "503, spring.cloud.consul.discovery.fail-fast=true"})
  void refusalsAndFailFastStillThrow(int status, String setting) {
    node.statusOfWrites = status;
    runner.withPropertyValues(setting).run(context -> assertThatThrownBy(
        () -> context.getBean(ConsulServiceRegistry.class).register(registration(context, "a1")))
        .isInstanceOf(OperationException.class));
  }
}

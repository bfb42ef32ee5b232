package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.ConnectException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientSpecification;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.cloud.loadbalancer.core.RandomLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.RoundRobinLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** Goal: the balancer is on, but only in place of Spring's default. Method: real contexts. */
@ExtendWith(OutputCaptureExtension.class)
class BalancerAutoConfigurationTest {
  private static final ServiceInstance BAD = new DefaultServiceInstance("bad", "orders", "h1", 80, false);
  private static final ServiceInstance GOOD =
      new DefaultServiceInstance("good", "orders", "h2", 80, false, Map.of("weight", "heavy"));

  private final ApplicationContextRunner enabled = new ApplicationContextRunner()
      .withConfiguration(AutoConfigurations.of(LoadBalancerAutoConfiguration.class, BalancerAutoConfiguration.class));

  /** It has Spring's name for the bean, and a condition as Nacos's has. */
  static class Own {
    @Bean
    @ConditionalOnMissingBean
    ReactorLoadBalancer<ServiceInstance> reactorServiceInstanceLoadBalancer() {
      return new RandomLoadBalancer(null, "orders");
    }
  }

  private static Object balancerOf(ApplicationContext context, String service) {
    return context.getBean(LoadBalancerClientFactory.class).getInstance(service);
  }

  private ApplicationContextRunner withOwnBalancer(String specification) {
    return enabled.withBean(LoadBalancerClientSpecification.class,
        () -> new LoadBalancerClientSpecification(specification, new Class<?>[] {Own.class}));
  }

  @Test
  void whenItIsOffNothingChanges() {
    enabled.withPropertyValues("muster.balancer.enabled=false", "muster.balancer.eject-after=0").run(context -> {
      assertThat(context.getBeanDefinitionNames()).noneMatch(name -> name.contains("muster"));
      assertThat(balancerOf(context, "orders")).isInstanceOf(RoundRobinLoadBalancer.class);
    });
  }

  @Test
  void itTakesTheZoneThatTheApplicationStates() {
    Map.of("eureka.instance.metadataMap.zone=a", "a", "spring.cloud.loadbalancer.zone=a", "a",
        "spring.cloud.consul.discovery.instance-zone=a", "a", "spring.cloud.nacos.discovery.cluster-name=a", "a",
        "spring.cloud.loadbalancer.zone=a,muster.balancer.zone=b", "b",
        "spring.cloud.loadbalancer.zone=a,muster.balancer.zone=", "", "other=a", ""
    ).forEach((settings, zone) -> enabled.withPropertyValues(settings.split(",")).run(context -> assertThat(
        ((MusterLoadBalancer) balancerOf(context, "orders")).settings.zone()).as(settings).isEqualTo(zone)));
  }

  @Test
  void theBalancerOfOneServiceStays(CapturedOutput log) {
    withOwnBalancer("orders").run(context -> {
      assertThat(balancerOf(context, "orders")).isInstanceOf(RandomLoadBalancer.class);
      assertThat(balancerOf(context, "carts")).isInstanceOf(MusterLoadBalancer.class);
    });
    assertThat(log).contains("Calls to orders keep their own balancer", "Calls to carts use muster's balancer");
  }

  @Test
  void theLogNamesThePolicyAndTheKeyHeader(CapturedOutput log) {
    enabled.withPropertyValues("muster.balancer.services.carts.key-header=X-User").run(context -> {
      balancerOf(context, "orders");
      balancerOf(context, "carts");
    });
    assertThat(log).contains("Calls to orders use muster's balancer, with the policy automatic",
        "Calls to carts use muster's balancer, with the policy consistent_hash and the key header X-User");
  }

  @Test
  void theBalancerOfAllServicesStaysWhicheverConfigurationIsReadFirst() {
    for (String name : new String[] {"default.a", "default.e", "default.i", "default.m"}) {
      withOwnBalancer(name)
          .run(context -> assertThat(balancerOf(context, "orders")).isInstanceOf(RandomLoadBalancer.class));
    }
  }

  @Test
  void anEjectionIsLoggedAndCounted(CapturedOutput log) {
    enabled.withBean(SimpleMeterRegistry.class)
        .withBean(ServiceInstanceListSupplier.class, () -> ServiceInstanceListSuppliers.from("orders", BAD, GOOD))
        .run(context -> {
          MusterLoadBalancer balancer = (MusterLoadBalancer) balancerOf(context, "orders");
          balancer.choose().block();
          for (int failures = 0; failures < 5; failures++) {
            balancer.onComplete(new CompletionContext<>(CompletionContext.Status.FAILED, new ConnectException(),
                new DefaultRequest<>(), new DefaultResponse(BAD)));
          }
          assertThat(context.getBean(MeterRegistry.class).get("muster.balancer.ejections").tag("service", "orders")
              .counter().count()).isEqualTo(1);
        });
    assertThat(log).containsOnlyOnce("Ejected bad of orders at h1:80 for ")
        .containsOnlyOnce("The weight of good of orders cannot be read");
  }

  @Test
  void withoutSpringsLoadBalancerItIsOff() {
    enabled.withClassLoader(new FilteredClassLoader(LoadBalancerClientFactory.class))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(Feature.class));
  }

  @Test
  void durationsWithoutUnitsAreSeconds() {
    assertThat(Settings.of("warm-up=60", "eject=20", "eject-max=600"))
        .isEqualTo(Settings.of("warm-up=1m", "eject=20s", "eject-max=10m"));
  }

  @Test
  void badSettingsStopTheStartAndAreNamed() {
    Map.of("enabled=ture", "'muster.balancer.enabled'",
        "eject-after=0", "muster.balancer.eject-after is 0, but it must be at least 1",
        "eject=0", "muster.balancer.eject is 0 ms, but it must be at least 1 ms",
        "eject=10m", "muster.balancer.eject-max is 300000 ms, but it must be at least muster.balancer.eject",
        "warm-up=-1s", "muster.balancer.warm-up is -1000 ms",
        "warm-up=soon", "'muster.balancer.warm-up'",
        "dead-after=-1s", "muster.balancer.dead-after is -1000 ms",
        "zome=a", "[muster.balancer.zome]",
        "services.s.policy=automatic", "[muster.balancer.services.s.policy]",
        "services.s.key-header=X User", "services.s.key-header is \"X User\", but it must be the name of an HTTP header"
    ).forEach((setting, message) -> enabled.withPropertyValues("muster.balancer." + setting)
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message)));
  }
}

package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;

/** The health of a program with Spring's Consul client and Actuator, whose node refuses connections. */
class ConsulHealthAutoConfigurationTest {
  private static final String DISCOVERY_HEALTH = "spring.cloud.discovery.client.health-indicator.enabled";

  private final Socket lostNode = new Socket();
  private ApplicationContextRunner runner;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Program {}

  @BeforeEach
  void loseTheNode() throws IOException {
    lostNode.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0));
    runner = new ApplicationContextRunner().withUserConfiguration(Program.class).withPropertyValues(
        "spring.cloud.consul.host=127.0.0.1", "spring.cloud.consul.port=" + lostNode.getLocalPort(),
        "spring.cloud.consul.discovery.catalog-services-watch.enabled=false", "eureka.client.enabled=false",
        "spring.application.name=orders", "spring.cloud.inetutils.ignored-interfaces=.*",
        "spring.cloud.gateway.server.webflux.enabled=false", "management.health.diskspace.enabled=false",
        "spring.cloud.nacos.discovery.enabled=false");
  }

  @AfterEach
  void freeThePort() throws IOException {
    lostNode.close();
  }

  private static Status health(ApplicationContext context) {
    context.publishEvent(new InstanceRegisteredEvent<>(context, "")); // the discovery indicators wait for this
    return context.getBean(HealthEndpoint.class).health().getStatus();
  }

  @ParameterizedTest
  @ValueSource(strings = {"muster.balancer.enabled=false", "management.health.consul.enabled=false",
      "management.endpoint.health.group.consul.include=ping"})
  void theProgramStaysUp(String setting) {
    runner.withPropertyValues(setting).run(context -> assertThat(health(context)).isEqualTo(Status.UP));
  }

  @ParameterizedTest
  @ValueSource(strings = {"management.health.consul.enabled=true", DISCOVERY_HEALTH + "=true",
      "management.endpoint.health.group.ready.include=ping,consul",
      "management.endpoint.health.group.ready.exclude[0]=discoveryComposite"})
  void programsThatAskForAnIndicatorStartAndKeepIt(String setting) {
    runner.withPropertyValues(setting).run(context -> assertThat(health(context)).isEqualTo(Status.DOWN));
  }

  @Test
  void otherClientsKeepTheirIndicators() {
    runner.withPropertyValues("spring.cloud.consul.discovery.enabled=false")
        .run(context -> assertThat(context.getEnvironment().getProperty(DISCOVERY_HEALTH)).isNull());
    new ApplicationContextRunner().withUserConfiguration(ConsulHealthAutoConfiguration.class)
        .withClassLoader(new FilteredClassLoader("org.springframework.cloud.consul"))
        .run(context -> assertThat(context.getEnvironment().getProperty(DISCOVERY_HEALTH)).isNull());
  }
}

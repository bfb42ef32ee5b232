package muster.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.boot.availability.ReadinessState.ACCEPTING_TRAFFIC;
import static org.springframework.boot.availability.ReadinessState.REFUSING_TRAFFIC;

import muster.spring.balancer.Feature;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

class LifecycleAutoConfigurationTest {
  private final ApplicationContextRunner unregistered = new ApplicationContextRunner()
      .withConfiguration(AutoConfigurations.of(ListingAutoConfiguration.class, LifecycleAutoConfiguration.class));
  private final ApplicationContextRunner plain = unregistered.withUserConfiguration(Registered.class);
  private final ApplicationContextRunner application =
      plain.withBean("springApplicationArguments", Object.class, Object::new);

  @Configuration(proxyBeanMethods = false)
  static class Registered {
    @Bean
    PlayedListing listing(Gate gate) {
      return gate.add(new PlayedListing(gate));
    }
  }

  @Test
  void isInertWithoutRegistration() {
    unregistered.run(context -> assertThat(context).doesNotHaveBean(Gate.class).doesNotHaveBean(Feature.class));
  }

  @Test
  void contextOfNoSpringApplicationIsReadyUntilItRefuses() {
    plain.run(context -> {
      assertThat(context.getBean(Gate.class).stage()).isEqualTo(Stage.SERVING);
      publish(context, REFUSING_TRAFFIC);
      assertThat(context.getBean(PlayedListing.class).next()).isEqualTo(Stage.REFUSING);
    });
  }

  @Test
  void ignoresTheEventsOfChildren() {
    application.run(context -> {
      try (GenericApplicationContext child = new GenericApplicationContext(context)) {
        child.refresh();
        AvailabilityChangeEvent.publish(child, ACCEPTING_TRAFFIC);
      }
      assertThat(context.getBean(Gate.class).stage()).isEqualTo(Stage.STARTING);
    });
  }

  @Test
  void listsTheInstanceAfterTheTimeout() {
    application.withPropertyValues("muster.readiness.timeout=1ms")
        .run(context -> assertThat(context.getBean(PlayedListing.class).next()).isEqualTo(Stage.SERVING));
  }

  @Test
  void failedFirstRegistrationReachesSpringAndIsRetried() {
    application.run(context -> {
      PlayedListing listing = context.getBean(PlayedListing.class);
      listing.accepts = () -> {
        listing.accepts = () -> true;
        throw new IllegalStateException("refused");
      };
      assertThatThrownBy(() -> publish(context, ACCEPTING_TRAFFIC)).hasMessage("refused");
      assertThat(listing.next()).isEqualTo(Stage.SERVING);
      assertThat(listing.next()).isEqualTo(Stage.SERVING);
    });
  }

  @Test
  void drainThatIsSetNeedsNoCall() {
    plain.withPropertyValues("muster.shutdown.drain=1ms", "muster.shutdown.successor-wait=0").run(context -> {
      PlayedListing listing = context.getBean(PlayedListing.class);
      context.close();
      assertThat(listing.next()).isEqualTo(Stage.LEFT);
    });
  }

  @Test
  void readinessHasItsSwitch() {
    application.withPropertyValues("muster.readiness.enabled=false").run(context -> {
      publish(context, REFUSING_TRAFFIC);
      assertThat(context.getBean(Gate.class).stage()).isEqualTo(Stage.SERVING);
      assertThat(context.getBean(Feature.class).text()).isEqualTo("drain at shutdown");
    });
  }

  @Test
  void shutdownHasItsSwitch() {
    plain.withPropertyValues("muster.shutdown.enabled=false", "muster.shutdown.drain=5s").run(context -> {
      assertThat(context.getBean(Feature.class).text()).isEqualTo("calls only while ready");
      PlayedListing listing = context.getBean(PlayedListing.class);
      context.close();
      assertThat(listing.published).isEmpty();
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"muster.readiness.enabled=ture", "muster.readiness.timeout=-1", "muster.readiness.wait=1",
      "muster.shutdown.enabled=ture", "muster.shutdown.drain=soon", "muster.shutdown.successor-wait=-1s",
      "muster.shutdown.dain=65s"})
  void badSettingIsNamed(String setting) {
    plain.withPropertyValues(setting)
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining(setting.split("=")[0]));
  }

  private static void publish(AssertableApplicationContext context, ReadinessState state) {
    AvailabilityChangeEvent.publish(context.getSourceApplicationContext(), state);
  }
}

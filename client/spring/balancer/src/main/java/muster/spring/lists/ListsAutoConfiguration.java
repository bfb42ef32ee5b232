package muster.spring.lists;

import java.time.Duration;
import muster.spring.balancer.Feature;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Keeps the load balancer's lists current, also while the registry is down, if there is a {@link Registry}. */
@AutoConfiguration(after = RegistryAutoConfiguration.class)
@ConditionalOnBean(Registry.class)
@ConditionalOnClass(name = "org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory")
@LoadBalancerClients(defaultConfiguration = ServiceConfiguration.class)
public class ListsAutoConfiguration {
  private static final Duration REGISTRATION_PAUSE = Duration.ofSeconds(5);

  @Bean
  Lists musterLists(Registry registry, Environment settings) {
    return new Lists(registry, settings);
  }

  @Bean
  Feature musterListsFeature(Lists lists) {
    return new Feature(lists.areSaved() ? "current lists, saved on disk" : "current lists");
  }

  @Bean
  @Conditional(RegistersLate.class)
  static LateRegistration musterLateRegistration() {
    return new LateRegistration(REGISTRATION_PAUSE);
  }

  @Bean
  @Conditional(RegistersLate.class)
  Feature musterLateRegistrationFeature() {
    return new Feature("start without the registry");
  }

  /** An application that sets `fail-fast` has chosen what happens if its registration fails. */
  static class RegistersLate implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      Binder settings = Binder.get(context.getEnvironment());
      return !settings.bind("spring.cloud.consul.discovery.fail-fast", String.class).isBound()
          && !settings.bind("spring.cloud.nacos.discovery.fail-fast", String.class).isBound();
    }
  }
}

package muster.spring.balancer;

import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Keeps the registry out of the health of a program with Consul's client. Otherwise the program is DOWN when its node
 * stops, and the other nodes, which check that health, take a working instance out of service.
 */
@AutoConfiguration
@ConditionalOnClass(name = "org.springframework.cloud.consul.discovery.ConsulDiscoveryClient")
@ConditionalOnProperty(matchIfMissing = true,
    name = {"spring.cloud.consul.enabled", "spring.cloud.consul.discovery.enabled", "spring.cloud.discovery.enabled"})
@Conditional(ConsulHealthAutoConfiguration.AreUnwanted.class)
@PropertySource("classpath:muster/spring/balancer/consul-health.properties")
public class ConsulHealthAutoConfiguration {
  /** A program wants the indicators if it turns one on, or names one in a group: it would not start without that. */
  static class AreUnwanted implements Condition {
    private static final Pattern NAMES = Pattern.compile("\\b(consul|discoveryComposite|reactiveDiscoveryClients)\\b");

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      Environment settings = context.getEnvironment();
      Map<String, String> groups = Binder.get(settings)
          .bind("management.endpoint.health.group", Bindable.mapOf(String.class, String.class)).orElse(Map.of());
      return groups.values().stream().noneMatch(NAMES.asPredicate())
          && Stream.of("management.health.consul.enabled", "spring.cloud.discovery.client.health-indicator.enabled")
              .allMatch(name -> settings.getProperty(name, "false").equalsIgnoreCase("false"));
    }
  }
}

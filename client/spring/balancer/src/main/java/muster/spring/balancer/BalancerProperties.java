package muster.spring.balancer;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.core.env.Environment;

/** The settings, which README.md describes. A bad value or an unknown name stops the application's start. */
@ConfigurationProperties(prefix = "muster.balancer", ignoreUnknownFields = false)
record BalancerProperties(@DefaultValue("true") boolean enabled, @DefaultValue("") String zone,
    @DefaultValue("true") boolean retries,
    @DefaultValue("4s") @DurationUnit(ChronoUnit.SECONDS) Duration connectTimeout,
    @DefaultValue("8s") @DurationUnit(ChronoUnit.SECONDS) Duration deadAfter,
    @DefaultValue("0") @DurationUnit(ChronoUnit.SECONDS) Duration warmUp, @DefaultValue("3") int ejectAfter,
    @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration eject,
    @DefaultValue("5m") @DurationUnit(ChronoUnit.SECONDS) Duration ejectMax,
    @DefaultValue Map<String, Service> services) {
  private static final Duration LONGEST = Duration.ofDays(365);
  private static final List<String> ZONES = List.of("muster.balancer.zone", "spring.cloud.loadbalancer.zone",
      "eureka.instance.metadata-map.zone", "spring.cloud.consul.discovery.instance-zone",
      "spring.cloud.consul.discovery.metadata.zone", "spring.cloud.nacos.discovery.metadata.zone",
      "spring.cloud.nacos.discovery.cluster-name");
  private static final Pattern HEADER_NAME = Pattern.compile("[-!#$%&'*+.^_`|~0-9A-Za-z]+");

  /** The settings of one service. With a key header its policy is consistent_hash, and with null automatic. */
  record Service(String keyHeader) {}

  BalancerProperties {
    require(ejectAfter >= 1, "eject-after", ejectAfter, "it must be at least 1");
    requireBetween("connect-timeout", connectTimeout, Duration.ZERO, "0");
    requireBetween("dead-after", deadAfter, Duration.ZERO, "0");
    requireBetween("warm-up", warmUp, Duration.ZERO, "0");
    requireBetween("eject", eject, Duration.ofMillis(1), "1 ms");
    requireBetween("eject-max", ejectMax, eject, "muster.balancer.eject");
    services.forEach(BalancerProperties::check);
  }

  /** These settings with the zone that the application states, here or for Spring or its registry. */
  BalancerProperties withStatedZone(Environment environment) {
    Binder binder = Binder.get(environment);
    String stated = ZONES.stream().map(name -> binder.bind(name, String.class).orElse(null)).filter(Objects::nonNull)
        .findFirst().orElse("");
    return new BalancerProperties(enabled, stated, retries, connectTimeout, deadAfter, warmUp, ejectAfter, eject,
        ejectMax, services);
  }

  /** 0 stands for no limit. */
  int connectMillis() {
    return (int) Math.min(connectTimeout.toMillis(), Integer.MAX_VALUE);
  }

  /** The case of the name does not matter, since a gateway's routes often have it in capitals. */
  Service service(String name) {
    return services.entrySet().stream().filter(entry -> entry.getKey().equalsIgnoreCase(name))
        .map(Map.Entry::getValue).findFirst().orElse(new Service(null));
  }

  private static void check(String name, Service service) {
    String header = service.keyHeader();
    require(header == null || HEADER_NAME.matcher(header).matches(), "services." + name + ".key-header",
        '"' + header + '"', "it must be the name of an HTTP header, such as X-User");
  }

  private static void requireBetween(String name, Duration value, Duration least, String nameOfLeast) {
    require(value.compareTo(least) >= 0 && value.compareTo(LONGEST) <= 0, name, value.toMillis() + " ms",
        "it must be at least " + nameOfLeast + ", and at most a year");
  }

  private static void require(boolean holds, String name, Object value, String rule) {
    if (!holds) {
      throw new IllegalArgumentException("muster.balancer." + name + " is " + value + ", but " + rule);
    }
  }
}

package muster.spring.balancer;

import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/** Makes settings as Spring does, with their defaults. */
final class Settings {
  private Settings() {}

  /** Each is NAME=VALUE, without the prefix. */
  static BalancerProperties of(String... settings) {
    Map<String, String> properties = new HashMap<>();
    for (String setting : settings) {
      properties.put("muster.balancer." + setting.split("=")[0], setting.split("=")[1]);
    }
    return new Binder(new MapConfigurationPropertySource(properties))
        .bindOrCreate("muster.balancer", BalancerProperties.class);
  }
}

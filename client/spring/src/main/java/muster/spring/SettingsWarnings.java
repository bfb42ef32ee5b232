package muster.spring;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import muster.spring.lists.DefaultFolder;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Warns of unknown settings, also while the starter is off. It never stops the program's start. */
@AutoConfiguration
@Lazy(false)
class SettingsWarnings implements InitializingBean {
  private static final Log LOG = LogFactory.getLog(SettingsWarnings.class);
  private static final List<String> KNOWN =
      List.of(DefaultFolder.SETTING, "muster.lists.enabled", Settings.ENABLED, Settings.WATCH_ONLY);
  private static final ConfigurationPropertyName MUSTER = ConfigurationPropertyName.of("muster");
  /** Other classes check the settings below these. */
  private static final List<String> GROUPS = List.of("muster.balancer", "muster.readiness", "muster.shutdown");

  private final Environment environment;

  SettingsWarnings(Environment environment) {
    this.environment = environment;
  }

  @Override
  public void afterPropertiesSet() {
    for (String name : unknownNames()) {
      LOG.warn("The setting " + name + " is unknown, and has no effect. The starter has " + String.join(", ", KNOWN)
          + ", and those below " + String.join(", ", GROUPS));
    }
  }

  /** Leaves out environment variables, since muster's other clients have their own, such as MUSTER_NODES. */
  private Set<String> unknownNames() {
    Set<String> names = new TreeSet<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource listed
          && !(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)) {
        listed.stream().filter(SettingsWarnings::isUnknown).forEach(name -> names.add(name.toString()));
      }
    }
    return names;
  }

  private static boolean isUnknown(ConfigurationPropertyName name) {
    return MUSTER.isAncestorOf(name)
        && GROUPS.stream().map(ConfigurationPropertyName::of).noneMatch(group -> group.isAncestorOf(name))
        && KNOWN.stream().map(ConfigurationPropertyName::of).noneMatch(name::equals);
  }
}

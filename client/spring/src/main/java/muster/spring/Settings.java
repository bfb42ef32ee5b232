package muster.spring;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import muster.spring.lists.DefaultFolder;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * The starter's own settings for its lists.
 *
 * @param watchOnly whether Eureka's client may wait with its fetches until the program reads from it
 * @param cacheDir the folder in which lists survive a restart, or null
 * @param isDefaultDir whether the program has named no folder
 */
record Settings(boolean watchOnly, Path cacheDir, boolean isDefaultDir) {
  static final String ENABLED = "muster.watch.enabled";
  static final String WATCH_ONLY = "muster.watch.only";

  Settings(boolean watchOnly, Path cacheDir) {
    this(watchOnly, cacheDir, false);
  }

  /** {@code nodes} gives the URLs of the configured nodes, without credentials. */
  static Settings of(Environment properties, Supplier<List<String>> nodes) {
    return new Settings(isOn(properties, WATCH_ONLY, true), DefaultFolder.orGiven(properties, nodes).orElse(null),
        !properties.containsProperty(DefaultFolder.SETTING));
  }

  static boolean asksForWatchOnly(Environment properties) {
    return isOn(properties, WATCH_ONLY, false);
  }

  /** Accepts all of Spring's booleans, such as yes and 0. Throws for any other value. */
  private static boolean isOn(Environment properties, String name, boolean usual) {
    return Binder.get(properties).bind(name, Boolean.class).orElse(usual);
  }
}

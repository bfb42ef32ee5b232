package muster.spring;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import muster.spring.lists.DefaultFolder;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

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
  /** Spring also finds this one in the environment variable MUSTER_CACHE_DIR. */
  static final String CACHE_DIR = "muster.cache-dir";

  Settings(boolean watchOnly, Path cacheDir) {
    this(watchOnly, cacheDir, false);
  }

  /** {@code nodes} gives the URLs of the configured nodes, without credentials. */
  static Settings of(Environment properties, Supplier<List<String>> nodes) {
    boolean watchOnly = isOn(properties, WATCH_ONLY, true);
    String folder = properties.getProperty(CACHE_DIR);
    if (folder == null) {
      return new Settings(watchOnly, DefaultFolder.of(properties, nodes).orElse(null), true);
    }
    boolean isOff = !StringUtils.hasText(folder) || folder.equals("none");
    return new Settings(watchOnly, isOff ? null : Path.of(folder));
  }

  static boolean asksForWatchOnly(Environment properties) {
    return isOn(properties, WATCH_ONLY, false);
  }

  /** A value that is no boolean leaves the starter on, since programs with such a value have always started. */
  static boolean isEnabled(Environment properties) {
    try {
      return isOn(properties, ENABLED, true);
    } catch (BindException noBoolean) {
      return true;
    }
  }

  /** Accepts all of Spring's booleans, such as yes and 0. Throws a {@link BindException} for any other value. */
  static boolean isOn(Environment properties, String name, boolean usual) {
    return Binder.get(properties).bind(name, Boolean.class).orElse(usual);
  }
}

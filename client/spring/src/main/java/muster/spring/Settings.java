package muster.spring;

import java.nio.file.Path;
import org.springframework.core.env.PropertyResolver;
import org.springframework.util.StringUtils;

/**
 * The starter's own settings for its lists.
 *
 * @param watchOnly whether the starter supplies all lists, and Eureka's client fetches none
 * @param cacheDir the folder in which lists survive a restart, or null
 */
record Settings(boolean watchOnly, Path cacheDir) {
  static final Settings DEFAULT = new Settings(false, null);
  static final String WATCH_ONLY = "muster.watch.only";
  /** Spring also finds this one in the environment variable MUSTER_CACHE_DIR. */
  static final String CACHE_DIR = "muster.cache-dir";

  static Settings of(PropertyResolver properties) {
    String folder = properties.getProperty(CACHE_DIR);
    return new Settings(properties.getProperty(WATCH_ONLY, Boolean.class, false),
        StringUtils.hasText(folder) ? Path.of(folder) : null);
  }
}

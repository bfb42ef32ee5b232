package muster.spring.lists;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.springframework.core.env.PropertyResolver;

/**
 * Finds the default cache folder. "The default folder" in client/CONTRACT.md has the rules. It is public only for the
 * starter.
 */
public final class DefaultFolder {
  /** Spring also finds it in the environment variable MUSTER_CACHE_DIR. */
  public static final String SETTING = "muster.cache-dir";
  private static final Pattern LOOPBACK = Pattern.compile("(?i)https?://"
      + "(([^/]*\\.)?localhost\\.?|127(\\.[0-9]+)+|0\\.0\\.0\\.0|\\[([0:]+1?|::ffff:127\\..*)])(:[0-9]+)?(/.*)?");

  private DefaultFolder() {}

  /** The folder that the program has set, or else the default. Empty if lists stay in memory. */
  public static Optional<Path> orGiven(PropertyResolver settings, Supplier<List<String>> nodes) {
    String given = settings.getProperty(SETTING);
    return given == null ? of(settings, nodes)
        : Optional.of(given).filter(name -> !name.isBlank() && !name.equals("none")).map(Path::of);
  }

  /** Empty if a program with these nodes gets no folder by default. */
  public static Optional<Path> of(PropertyResolver variables, Supplier<List<String>> nodes) {
    try {
      if (nodes.get().stream().allMatch(LOOPBACK.asMatchPredicate())) {
        return Optional.empty();
      }
      String given = variables.getProperty("XDG_CACHE_HOME", "");
      Path caches = given.isEmpty() ? Path.of(variables.getProperty("HOME", ""), ".cache") : Path.of(given);
      return Optional.of(caches.resolve("muster")).filter(Path::isAbsolute);
    } catch (IllegalArgumentException wrongUrlOrPath) { // must not stop the program's start
      return Optional.empty();
    }
  }

  /** False if there is no such file, too. A container's user often has no name, but owns its process. */
  public static boolean belongsToThisUser(Path file) {
    try {
      UserPrincipal owner = Files.getOwner(file, NOFOLLOW_LINKS);
      return owner.getName().equals(System.getProperty("user.name"))
          || owner.equals(Files.getOwner(Path.of("/proc/self")));
    } catch (IOException | UnsupportedOperationException unknown) {
      return false;
    }
  }
}

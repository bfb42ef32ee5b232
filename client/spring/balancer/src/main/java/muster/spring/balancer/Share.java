package muster.spring.balancer;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of a service's calls that goes to an instance's group, as the nodes list it while the service has a split.
 *
 * @param version that of the group, or null for the group of all other versions
 * @param hundredths of a percent
 * @param isGuarded whether the nodes judge the version by the callers' reports
 */
record Share(String version, int hundredths, boolean isGuarded) {
  private static final int ALL = 10_000;
  private static final Pattern TEXT = Pattern.compile("([0-9]+(?:\\.[0-9]{1,2})?) ([^ ]+)");

  /** Null unless the metadata has a valid share. */
  static Share read(Map<String, String> metadata) {
    String text = metadata.get("muster-share");
    Matcher parts = text == null ? null : TEXT.matcher(text);
    if (parts == null || !parts.matches()) {
      return null;
    }
    long hundredths = Math.round(Double.parseDouble(parts.group(1)) * 100);
    String kind = parts.group(2);
    String version = kind.equals("others") ? null : metadata.getOrDefault("version", "");
    return hundredths == 0 || hundredths > ALL ? null : new Share(version, (int) hundredths, kind.equals("guarded"));
  }

  /** The name by which groups are ordered and hashed. */
  String group() {
    return version == null ? "others" : "version " + version;
  }
}

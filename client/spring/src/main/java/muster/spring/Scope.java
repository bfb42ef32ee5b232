package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.netflix.appinfo.InstanceInfo;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The VIP addresses of a stream or a poll, in upper case, or all of them. */
record Scope(Set<String> names, boolean all) {
  static final Scope NONE = new Scope(Set.of(), false);
  static final Scope ALL = new Scope(Set.of(), true);
  /** The default of the node's setting v1.watched_services. */
  private static final int NAMES_MAX = 256;
  /** Many proxies accept no more than 8000 bytes in the request line. */
  private static final int QUERY_BYTES_MAX = 7_500;

  boolean has(String vip) {
    return all || names.contains(InstanceLists.key(vip));
  }

  /** Whether a stream sends the instance. It also does for a secure address. */
  boolean selects(InstanceInfo instance) {
    return finds(instance) || split(instance.getSecureVipAddress()).anyMatch(this::has);
  }

  /** Whether a lookup or a poll of one of the addresses finds the instance. */
  boolean finds(InstanceInfo instance) {
    return all || split(instance.getVIPAddress()).anyMatch(this::has);
  }

  /** The addresses in a comma list, which may be null. */
  static Stream<String> split(String vips) {
    return vips == null ? Stream.empty() : Arrays.stream(vips.split(","));
  }

  boolean isEmpty() {
    return !all && names.isEmpty();
  }

  Scope with(String vip) {
    Set<String> more = new HashSet<>(names);
    more.add(InstanceLists.key(vip));
    Scope wider = new Scope(more, false);
    // Beyond ASCII, the node and Java may disagree on which letters differ only in case.
    boolean fits = vip.matches("[!-~]+") && more.size() <= NAMES_MAX && wider.query().length() <= QUERY_BYTES_MAX;
    return fits && !all ? wider : ALL;
  }

  Scope with(Scope other) {
    return all || other.all ? ALL
        : new Scope(Stream.concat(names.stream(), other.names.stream()).collect(Collectors.toSet()), false);
  }

  /** What {@code other} lacks. Of all addresses, that is still all. */
  Scope without(Scope other) {
    return all && !other.all ? ALL
        : new Scope(names.stream().filter(name -> !other.has(name)).collect(Collectors.toSet()), false);
  }

  String query() {
    return parameters("vip", names);
  }

  /** The header Muster-Resume of a client that has these addresses, in these services. There must be an address. */
  String held(Collection<String> services) {
    return query().substring(1) + parameters("service", services);
  }

  private static String parameters(String name, Collection<String> values) {
    return values.stream().sorted().map(value -> "&" + name + "=" + URLEncoder.encode(value, UTF_8))
        .collect(Collectors.joining());
  }
}

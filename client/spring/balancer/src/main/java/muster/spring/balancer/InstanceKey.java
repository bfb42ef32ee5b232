package muster.spring.balancer;

import java.net.URI;
import java.util.Comparator;

/** Tells the instances of a service apart. The id alone would not: in Consul, it is unique only on one host. */
record InstanceKey(String id, String host, int port) implements Comparable<InstanceKey> {
  private static final Comparator<InstanceKey> ORDER =
      Comparator.comparing(InstanceKey::id).thenComparing(InstanceKey::host).thenComparingInt(InstanceKey::port);

  String address() {
    return host + ":" + port;
  }

  /** A URI has an IPv6 address in brackets, and no host at all if that has an underscore. */
  boolean isHostOf(URI uri) {
    return uri.getRawAuthority() != null && uri.getRawAuthority().contains(host);
  }

  boolean isOnLoopback() {
    return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
  }

  @Override
  public int compareTo(InstanceKey other) {
    return ORDER.compare(this, other);
  }
}

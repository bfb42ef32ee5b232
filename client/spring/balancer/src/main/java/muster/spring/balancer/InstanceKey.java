package muster.spring.balancer;

import java.util.Comparator;

/** Tells the instances of a service apart. The id alone would not: in Consul, it is unique only on one host. */
record InstanceKey(String id, String host, int port) implements Comparable<InstanceKey> {
  private static final Comparator<InstanceKey> ORDER =
      Comparator.comparing(InstanceKey::id).thenComparing(InstanceKey::host).thenComparingInt(InstanceKey::port);

  String address() {
    return host + ":" + port;
  }

  @Override
  public int compareTo(InstanceKey other) {
    return ORDER.compare(this, other);
  }
}

package muster.spring.balancer;

import java.util.List;
import java.util.Map;
import org.springframework.cloud.client.ServiceInstance;

/** A list that Spring has supplied for a call, as it was read, and the place of each instance in it. */
record Offer(List<ServiceInstance> list, ServiceInstance[] supplied, Map<InstanceKey, Integer> places,
    Selection selection) {
  /**
   * Whether the other list has the very same objects. While Spring's cache holds it, it is the same list, which is not
   * read again. A supplier could have changed it in place, so check the picked instance with {@link #stillHas}.
   */
  boolean isOf(List<ServiceInstance> other) {
    if (other.size() != supplied.length) {
      return false;
    }
    if (other == list) {
      return true;
    }
    int at = 0;
    for (ServiceInstance instance : other) {
      if (at == supplied.length || instance != supplied[at++]) {
        return false;
      }
    }
    return true;
  }

  boolean stillHas(List<ServiceInstance> other, int place) {
    return other != list || (place < list.size() && list.get(place) == supplied[place]);
  }

  ServiceInstance instance(InstanceKey key) {
    return supplied[places.get(key)];
  }
}

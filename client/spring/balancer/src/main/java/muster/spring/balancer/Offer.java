package muster.spring.balancer;

import java.util.List;
import java.util.Map;
import org.springframework.cloud.client.ServiceInstance;

/** A list that Spring has supplied for a call, as it was read. It never changes. */
record Offer(Object[] supplied, Map<InstanceKey, ServiceInstance> instances, Selection selection) {
  /** Whether the list has the very same objects, as it does while Spring's cache holds it. */
  boolean isOf(List<ServiceInstance> list) {
    if (list.size() != supplied.length) {
      return false;
    }
    int at = 0;
    for (ServiceInstance instance : list) {
      if (at == supplied.length || instance != supplied[at++]) {
        return false;
      }
    }
    return true;
  }
}

package muster.spring;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.netflix.appinfo.InstanceInfo;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.springframework.cloud.client.ServiceInstance;

/** The text of events, as a node sends it. */
final class Events {
  private Events() {}

  static String instance(String service, String id, String vip, String status) {
    return
        """
        {"service": "%s", "id": "%s", "vip_address": "%s", "status": "%s", "address": "127.0.0.1", \
        "host_name": "127.0.0.1", "port": 80, "lease": {"interval_s": 30, "duration_s": 90}}\
        """.formatted(service, id, vip, status);
  }

  static InstanceInfo info(String json) {
    try {
      return InstanceInfos.read(Follower.JSON.readTree(json));
    } catch (JsonProcessingException mistake) {
      throw new IllegalArgumentException(mistake);
    }
  }

  static List<InstanceInfo> infos(String service, String... ids) {
    return Arrays.stream(ids).map(id -> info(instance(service, id, service, "UP"))).toList();
  }

  static String list(String service, String... ids) {
    String instances =
        Arrays.stream(ids).map(id -> instance(service, id, service, "UP")).collect(Collectors.joining(","));
    return "event: service\ndata: {\"service\": \"%s\", \"instances\": [%s]}\n\n".formatted(service, instances);
  }

  static String change(String service, String id, String instance) {
    return "event: change\ndata: {\"service\": \"%s\", \"id\": \"%s\", \"instance\": %s}\n\n"
        .formatted(service, id, instance);
  }

  static String synced(boolean complete, boolean isolated, String id) {
    return "event: synced\ndata: {\"complete\": %s, \"isolated\": %s}\nid: %s\n\n".formatted(complete, isolated, id);
  }

  static List<String> ids(List<ServiceInstance> instances) {
    return instances.stream().map(ServiceInstance::getInstanceId).toList();
  }
}

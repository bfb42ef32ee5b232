package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.converters.EurekaJacksonCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes instances in the JSON of Eureka's API, with Netflix's codec. */
final class EurekaJson {
  private static final EurekaJacksonCodec CODEC = new EurekaJacksonCodec();

  private EurekaJson() {}

  static JsonNode write(InstanceInfo instance) throws IOException {
    return Follower.JSON.readTree(CODEC.writeToString(instance)).required("instance");
  }

  static List<InstanceInfo> read(JsonNode instances) throws IOException {
    List<InstanceInfo> found = new ArrayList<>();
    for (JsonNode json : elements(instances)) {
      InstanceInfo instance = CODEC.readValue(InstanceInfo.class, "{\"instance\":" + json + "}");
      if (instance.getId() == null || instance.getLeaseInfo() == null) {
        throw new IOException("an instance of " + instance.getAppName() + " has no id or no lease");
      }
      found.add(instance);
    }
    return found;
  }

  /** Older Eureka servers write a list of one element as that element. */
  static Iterable<JsonNode> elements(JsonNode list) {
    return list.isObject() ? List.of(list) : list;
  }
}

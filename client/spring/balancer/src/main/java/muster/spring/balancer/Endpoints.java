package muster.spring.balancer;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;
import org.springframework.util.ClassUtils;

/** Reads the instances of Spring's discovery clients. */
final class Endpoints {
  static final int USUAL_WEIGHT = 100;
  private static final int WEIGHT_MAX = 10_000;
  private static final Pattern WEIGHT = Pattern.compile("[-+]?(0+\\.0+|[0-9]+)");
  private static final Pattern NACOS_WEIGHT = Pattern.compile("[0-9]+(\\.[0-9]+)?(E-?[0-9]+)?");
  private static final boolean HAS_EUREKA = ClassUtils.isPresent(
      "org.springframework.cloud.netflix.eureka.EurekaServiceInstance", Endpoints.class.getClassLoader());

  private Endpoints() {}

  static InstanceKey keyOf(ServiceInstance instance) {
    String id = instance.getInstanceId();
    String host = Objects.requireNonNullElse(instance.getHost(), "");
    return new InstanceKey(id == null ? host + ":" + instance.getPort() : id, host, instance.getPort());
  }

  static Endpoint read(ServiceInstance instance) {
    Map<String, String> metadata = metadataOf(instance);
    String zone = metadata.get(metadata.containsKey("zone") ? "zone" : "nacos.cluster");
    return new Endpoint(keyOf(instance), serviceOf(instance), incarnationOf(instance),
        weightOf(instance).orElse(USUAL_WEIGHT), Objects.requireNonNullElse(zone, ""), Share.read(metadata));
  }

  /** Empty if it cannot be read. */
  static OptionalInt weightOf(ServiceInstance instance) {
    Map<String, String> metadata = metadataOf(instance);
    // Nacos's client gives this to all instances, in a scale of its own. So it must not be mixed with `weight`.
    String ofNacos = metadata.get("nacos.weight");
    if (ofNacos != null && NACOS_WEIGHT.matcher(ofNacos).matches()) {
      double weight = Math.min(Double.parseDouble(ofNacos), WEIGHT_MAX) * USUAL_WEIGHT;
      return OptionalInt.of(weight == 0 ? 0 : (int) Math.max(1, Math.round(weight)));
    }
    String text = metadata.get("weight");
    if (text == null || text.isEmpty()) {
      return OptionalInt.of(USUAL_WEIGHT);
    }
    if (!WEIGHT.matcher(text).matches()) {
      return OptionalInt.empty();
    }
    double weight = Double.parseDouble(text);
    return OptionalInt.of(weight < 0 ? 1 : (int) Math.min(weight, WEIGHT_MAX));
  }

  private static Map<String, String> metadataOf(ServiceInstance instance) {
    return Objects.requireNonNullElse(instance.getMetadata(), Map.of());
  }

  /** Calls name a VIP address, which several of Eureka's applications can have. */
  private static String serviceOf(ServiceInstance instance) {
    if (HAS_EUREKA && instance instanceof EurekaServiceInstance eureka && eureka.getServiceId() != null) {
      return eureka.getServiceId().toLowerCase(Locale.ROOT);
    }
    return null;
  }

  /** Only Eureka's client tells it. With the others, a restart shows only as an absence from the list. */
  private static long incarnationOf(ServiceInstance instance) {
    if (HAS_EUREKA && instance instanceof EurekaServiceInstance eureka) {
      return Objects.requireNonNullElse(eureka.getInstanceInfo().getLastDirtyTimestamp(), 0L);
    }
    return 0;
  }
}

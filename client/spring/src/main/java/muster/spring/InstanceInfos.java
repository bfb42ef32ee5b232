package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.netflix.appinfo.AmazonInfo;
import com.netflix.appinfo.DataCenterInfo;
import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.ActionType;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import com.netflix.appinfo.InstanceInfo.PortWrapper;
import com.netflix.appinfo.LeaseInfo;
import com.netflix.appinfo.MyDataCenterInfo;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.regex.Pattern;

/** Converts an instance of /v1 to what Eureka's client would have read, with the defaults of the Eureka API. */
final class InstanceInfos {
  private static final String HEALTH_PATH = "/actuator/health";
  private static final Pattern ZERO = Pattern.compile("[-+]?0+(\\.0+)?");

  private InstanceInfos() {}

  static InstanceInfo read(JsonNode json) {
    String address = text(json, "address");
    String host = isUrl("http://" + text(json, "host_name")) || address == null ? text(json, "host_name") : address;
    PortWrapper port = port(json, "port", 80);
    PortWrapper securePort = port(json, "secure_port", 443);
    String hostInUrl = host != null && host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    String secureRoot = "https://" + hostInUrl + ":" + securePort.getPort();
    String plainRoot = "http://" + hostInUrl + ":" + port.getPort();
    String root = securePort.isEnabled() && !port.isEnabled() ? secureRoot : plainRoot;
    boolean hasSecureCheck =
        json.hasNonNull("secure_health_check_url") || (securePort.isEnabled() && !json.hasNonNull("health_check_url"));
    HashMap<String, String> metadata = texts(json.path("metadata"));
    metadata.remove("@class");
    if (json.hasNonNull("zone")) {
      metadata.putIfAbsent("zone", text(json, "zone"));
    }
    // The builder would replace ${...} in the texts.
    return new InstanceInfo(text(json, "id"), json.required("service").asText().toUpperCase(Locale.ROOT),
        text(json, "app_group"), address, text(json, "sid"), port, securePort,
        url(json, "home_page_url", root, "/"), url(json, "status_page_url", root, "/actuator/info"),
        url(json, "health_check_url", root, HEALTH_PATH),
        hasSecureCheck ? url(json, "secure_health_check_url", secureRoot, HEALTH_PATH) : null,
        text(json, "vip_address"), text(json, "secure_vip_address"), json.path("country_id").asInt(1),
        dataCenter(json.path("data_center")), host, InstanceStatus.toEnum(text(json, "status")),
        InstanceStatus.toEnum(text(json, "override")), null, lease(json), false, metadata, time(json, "updated_at"),
        json.path("incarnation").asLong(), ActionType.ADDED, text(json, "asg_name"));
  }

  /** Whether it is UP with the weight 0. A 0 from a registration with Nacos counts until `weight` is patched. */
  static boolean isWeightless(JsonNode json) {
    JsonNode metadata = json.path("metadata");
    JsonNode patches = json.path("metadata_overrides");
    JsonNode ofNacos =
        patches.has("nacos-weight") ? patches.path("nacos-weight").path("registered") : metadata.path("nacos-weight");
    return "UP".equals(text(json, "status"))
        && (isZero(metadata.path("weight")) || (!patches.has("weight") && isZero(ofNacos)));
  }

  private static boolean isZero(JsonNode weight) {
    return weight.isTextual() && ZERO.matcher(weight.textValue()).matches();
  }

  private static PortWrapper port(JsonNode json, String field, int unused) {
    boolean enabled = json.hasNonNull(field);
    return new PortWrapper(enabled, json.path(enabled ? field : "disabled_" + field).asInt(unused));
  }

  private static String url(JsonNode json, String field, String root, String usualPath) {
    String given = json.path(field).asText("");
    String url = given.startsWith("/") ? root + given : given;
    return isUrl(url) ? url : root + usualPath;
  }

  private static boolean isUrl(String text) {
    try {
      return new URI(text).getHost() != null;
    } catch (URISyntaxException expected) {
      return false;
    }
  }

  private static DataCenterInfo dataCenter(JsonNode json) {
    return "Amazon".equals(text(json, "name")) ? new AmazonInfo("Amazon", texts(json.path("metadata")))
        : new MyDataCenterInfo(DataCenterInfo.Name.MyOwn);
  }

  private static LeaseInfo lease(JsonNode json) {
    return LeaseInfo.Builder.newBuilder().setRenewalIntervalInSecs(json.path("lease").path("interval_s").asInt())
        .setDurationInSecs(json.path("lease").path("duration_s").asInt())
        .setRegistrationTimestamp(time(json, "registered_at")).setRenewalTimestamp(time(json, "updated_at"))
        .setServiceUpTimestamp(time(json, "up_since")).build();
  }

  private static String text(JsonNode json, String field) {
    return json.path(field).textValue();
  }

  private static long time(JsonNode json, String field) {
    return json.hasNonNull(field) ? Instant.parse(text(json, field)).toEpochMilli() : 0;
  }

  private static HashMap<String, String> texts(JsonNode json) {
    HashMap<String, String> texts = new HashMap<>();
    json.properties().forEach(entry -> texts.put(entry.getKey(), entry.getValue().asText()));
    return texts;
  }
}

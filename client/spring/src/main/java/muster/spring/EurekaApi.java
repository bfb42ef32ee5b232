package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import muster.spring.Nodes.Node;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.core5.http.ClassicHttpResponse;

/**
 * Reads instances from one node through Eureka's API, which a Eureka server has too. An isolated node sends its readers
 * away, but serves one that {@code acceptsIsolated}.
 */
record EurekaApi(Nodes nodes, Node node, boolean acceptsIsolated) {
  static final int ISOLATED_STATUS = 502;

  private static final int INSISTENT_ATTEMPTS = 3;
  private static final RequestConfig LIMITS = Nodes.limits(5_000).build();
  /** Servers and proxies differ in what they make of other characters in a path. */
  private static final Pattern PLAIN = Pattern.compile("\\w[\\w.:@-]*");

  static boolean fitsInPath(String name) {
    return PLAIN.matcher(name).matches();
  }

  List<InstanceInfo> all() throws IOException {
    return applications("/apps/");
  }

  /**
   * Returns the instances that have a VIP address, and maybe others. Eureka's client compares addresses in any letter
   * case, but servers compare exactly. So this asks for each of the spellings, and also for the service of that name.
   * Its instances come last, and are the newer ones: a Eureka server can cache a list by address for three minutes.
   */
  List<InstanceInfo> withVip(String key, Collection<String> spellings) throws IOException {
    List<InstanceInfo> found = new ArrayList<>();
    for (String spelling : spellings) {
      found.addAll(applications("/vips/" + spelling));
    }
    try {
      List<InstanceInfo> ofService = EurekaJson.read(get("/apps/" + key).required("application").path("instance"));
      found.removeIf(instance -> instance.getAppName().equals(key));
      found.addAll(ofService);
    } catch (Follower.Refused refused) {
      if (refused.status != 404 && refused.status != 403) { // there is no such service, or the token cannot read it
        throw refused;
      }
    }
    return found;
  }

  /** UNKNOWN if the node does not have the instance. */
  InstanceStatus statusOf(InstanceInfo instance) throws IOException {
    try {
      JsonNode found = get("/apps/" + Nodes.encode(instance.getAppName()) + "/" + Nodes.encode(instance.getId()));
      return InstanceStatus.toEnum(found.required("instance").required("status").asText());
    } catch (Follower.Refused refused) {
      if (refused.status != 404) {
        throw refused;
      }
      return InstanceStatus.UNKNOWN;
    }
  }

  /**
   * Whether the lists may lack instances that run. A node of muster says so. A Eureka server does not, and is believed
   * if it {@code hasKeptRegistration}: if it lists one that the starter knows.
   */
  boolean mayHaveLostData(boolean hasKeptRegistration) throws IOException {
    try (ClassicHttpResponse response = send(node.get("/v1/whoami"))) {
      return Follower.mayLackInstances(response) || (response.getCode() != 200 && !hasKeptRegistration);
    }
  }

  private List<InstanceInfo> applications(String path) throws IOException {
    List<InstanceInfo> found = new ArrayList<>();
    for (JsonNode application : EurekaJson.elements(get(path).required("applications").path("application"))) {
      found.addAll(EurekaJson.read(application.path("instance")));
    }
    return found;
  }

  private JsonNode get(String path) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return getOnce(path);
      } catch (Follower.Refused refused) {
        if (!acceptsIsolated || refused.status != ISOLATED_STATUS || attempt == INSISTENT_ATTEMPTS) {
          throw refused;
        }
      }
    }
  }

  private JsonNode getOnce(String path) throws IOException {
    HttpGet request = node.get(node.eurekaPath() + path);
    request.setHeader("Accept", "application/json");
    request.setHeader("Accept-Encoding", "gzip");
    try (ClassicHttpResponse response = send(request)) {
      if (response.getCode() != 200) {
        throw new Follower.Refused(response.getCode(), "");
      }
      InputStream body = Follower.body(response);
      try (InputStream plain = response.containsHeader("Content-Encoding") ? new GZIPInputStream(body) : body) {
        try {
          return Follower.readJson(plain, path);
        } catch (IOException failure) {
          request.cancel(); // or closing would read the rest
          throw failure;
        }
      }
    }
  }

  private ClassicHttpResponse send(HttpGet request) throws IOException {
    request.setConfig(LIMITS);
    return nodes.send(request);
  }
}

package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.AbstractDiscoveryClientOptionalArgs;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.endpoint.EndpointUtils;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.hc.client5.http.classic.methods.HttpDelete;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.io.SocketConfig;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.ssl.SSLContexts;
import org.apache.hc.core5.util.Timeout;
import org.springframework.util.StringUtils;

/** The servers of Eureka's client, reached with its credentials and TLS settings. Thread-safe. */
final class Nodes {
  private static final Timeout CONNECT_TIMEOUT = Timeout.ofSeconds(2);
  private static final Timeout HANDSHAKE_TIMEOUT = Timeout.ofSeconds(5);
  /** What Spring registers a program as if it has no {@code spring.application.name}. */
  private static final String NAME_OF_UNNAMED = "unknown";
  /** The groups: scheme, credentials, host and port, the path of a proxy, and Eureka's path with or without it. */
  private static final Pattern URL =
      Pattern.compile("(?i)(https?://)(?:([^/]*)@)?([^/@]+)(?:(.*)(/eureka(?:/.*)?)|(/.*))?");

  /** One server. {@code eurekaPath} follows the root. {@code authorization} is the value of that header, or null. */
  record Node(String root, String eurekaPath, String authorization) {
    static Optional<Node> of(String serviceUrl) {
      Matcher url = URL.matcher(serviceUrl);
      if (!url.matches()) {
        return Optional.empty();
      }
      String authorization = url.group(2) == null ? null
          : "Basic " + Base64.getEncoder().encodeToString(StringUtils.uriDecode(url.group(2), UTF_8).getBytes(UTF_8));
      String eurekaPath = Objects.toString(url.group(5), Objects.toString(url.group(6), ""));
      return Optional.of(new Node(url.group(1) + url.group(3) + Objects.toString(url.group(4), ""),
          eurekaPath.replaceFirst("/+$", ""), authorization));
    }

    HttpGet get(String target) {
      return authorized(new HttpGet(root + target));
    }

    HttpPost post(String target) {
      return authorized(new HttpPost(root + target));
    }

    HttpDelete delete(String target) {
      return authorized(new HttpDelete(root + target));
    }

    private <T extends HttpRequest> T authorized(T request) {
      if (authorization != null) {
        request.setHeader("Authorization", authorization);
      }
      return request;
    }

    /** For logs, so without the token. */
    @Override
    public String toString() {
      return root;
    }
  }

  private final EurekaClientConfig config;
  private final AbstractDiscoveryClientOptionalArgs<?> tls;
  private final String ownName;
  private final long seed = new Random().nextLong();
  private CloseableHttpClient http;

  /**
   * Without {@code tls}, or without a context in it, the JVM's trust store and key store apply. The nodes show the
   * program as the caller {@code ownName}, which may be null.
   */
  Nodes(EurekaClientConfig config, AbstractDiscoveryClientOptionalArgs<?> tls, String ownName) {
    this.config = config;
    this.tls = tls;
    boolean isNamed = StringUtils.hasText(ownName) && !ownName.equalsIgnoreCase(NAME_OF_UNNAMED);
    this.ownName = isNamed ? encode(ownName) : null;
  }

  /** The settings for a request whose node may be silent for this long. */
  static RequestConfig.Builder limits(long silenceMs) {
    return RequestConfig.custom().setResponseTimeout(Timeout.ofMilliseconds(silenceMs))
        .setProtocolUpgradeEnabled(false);
  }

  /** Percent-encodes a text for a header or a path. */
  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** The nodes of the current settings, zone by zone. Within a zone, each program has its own order. */
  List<Node> list() {
    String ownZone = InstanceInfo.getZone(config.getAvailabilityZones(config.getRegion()), null);
    List<Node> nodes = new ArrayList<>();
    for (List<String> urls :
        EndpointUtils.getServiceUrlsMapFromConfig(config, ownZone, config.shouldPreferSameZoneEureka()).values()) {
      List<String> shuffled = new ArrayList<>(urls);
      Collections.shuffle(shuffled, new Random(seed));
      shuffled.forEach(url -> Node.of(url).filter(node -> !nodes.contains(node)).ifPresent(nodes::add));
    }
    return nodes;
  }

  /** The URLs of the nodes, without credentials. */
  List<String> roots() {
    return list().stream().map(Node::root).distinct().toList();
  }

  /** A text that differs between programs with different tokens. */
  String credential() {
    return list().stream().map(Node::authorization).filter(Objects::nonNull).distinct().sorted()
        .collect(Collectors.joining(" "));
  }

  ClassicHttpResponse send(HttpGet request) throws IOException {
    if (ownName != null) {
      request.setHeader("Muster-Caller", ownName);
    }
    return http().executeOpen(null, request, null);
  }

  synchronized void close() {
    if (http != null) {
      http.close(CloseMode.IMMEDIATE);
    }
  }

  synchronized CloseableHttpClient http() {
    if (http == null) {
      Optional<AbstractDiscoveryClientOptionalArgs<?>> given = Optional.ofNullable(tls);
      var connections = PoolingHttpClientConnectionManagerBuilder.create()
          .setTlsSocketStrategy(new DefaultClientTlsStrategy(
              given.flatMap(args -> args.getSSLContext()).orElseGet(SSLContexts::createSystemDefault),
              given.flatMap(args -> args.getHostnameVerifier()).orElse(null)))
          .setDefaultSocketConfig(SocketConfig.custom().setSoTimeout(HANDSHAKE_TIMEOUT).build())
          .setDefaultConnectionConfig(ConnectionConfig.custom().setConnectTimeout(CONNECT_TIMEOUT).build());
      // A proxy that compresses would hold events back.
      http = HttpClients.custom().setConnectionManager(connections.build()).disableContentCompression()
          .disableRedirectHandling().disableAutomaticRetries().disableCookieManagement().disableConnectionState()
          .build();
    }
    return http;
  }
}

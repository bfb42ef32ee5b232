package muster.spring.lists;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.consul.ConsulProperties;
import org.springframework.cloud.consul.discovery.ConsulDiscoveryProperties;
import org.springframework.cloud.consul.discovery.ConsulServiceInstance;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Waits for changes with Consul's blocking query. It uses the JDK's HTTP client, since Spring's discovery client hides
 * the index, would hold a thread for each service, and has another API in each major version. If the query fails, as it
 * does with a key store that only Spring's client has, the list is read about once a second.
 */
final class ConsulRegistry implements Registry {
  static final String CLIENT = "org.springframework.cloud.consul.discovery.ConsulDiscoveryClient";

  private static final Log LOG = LogFactory.getLog(ConsulRegistry.class);
  private static final Set<String> CLIENTS =
      Set.of(CLIENT, "org.springframework.cloud.consul.discovery.reactive.ConsulReactiveDiscoveryClient");
  private static final int WAIT_S = 30;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final long PAUSE_AFTER_FAILURE_MS = 750;

  private final ConsulProperties agent;
  private final ConsulDiscoveryProperties discovery;
  private final SingletonSupplier<HttpClient> http = SingletonSupplier.of(
      () -> HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT).build());

  ConsulRegistry(ConsulProperties agent, ConsulDiscoveryProperties discovery) {
    this.agent = agent;
    this.discovery = discovery;
  }

  static Registry of(BeanFactory beans) {
    return new ConsulRegistry(beans.getBean(ConsulProperties.class), beans.getBean(ConsulDiscoveryProperties.class));
  }

  @Override
  public boolean isItsClient(Object client) {
    return CLIENTS.contains(client.getClass().getName());
  }

  @Override
  public List<String> nodes() {
    String scheme = StringUtils.hasLength(agent.getScheme()) ? agent.getScheme() : "http";
    String host = agent.getHost().contains("://") ? agent.getHost() : scheme + "://" + agent.getHost();
    String path = agent.getPath() == null ? "" : agent.getPath().replaceAll("^/+|/+$", "");
    return List.of(host + ":" + agent.getPort() + (path.isEmpty() ? "" : "/" + path));
  }

  @Override
  public String selection(String service) {
    return discovery.getAclToken() + Arrays.toString(discovery.getQueryTagsForService(service));
  }

  /** From the index, a node sees that the caller has a list from before a loss of data. It then responds with 503. */
  @Override
  public CompletableFuture<News> awaitNews(String service, String index) {
    return CompletableFuture.completedFuture(index).thenComposeAsync(known -> query(service, known))
        .thenApply(response -> new News(indexOf(response), false))
        .exceptionallyCompose(failure -> {
          LOG.debug("The blocking query for " + service + " has failed", failure);
          boolean isRefusal = failure.getCause() instanceof Refusal;
          return new CompletableFuture<News>()
              .completeOnTimeout(new News(index, index != null && !isRefusal), PAUSE_AFTER_FAILURE_MS, MILLISECONDS);
        });
  }

  @Override
  public Object contentOf(ServiceInstance instance) {
    return instance instanceof ConsulServiceInstance tagged ? Arrays.asList(tagged, tagged.getTags()) : instance;
  }

  private CompletableFuture<HttpResponse<Void>> query(String service, String index) {
    String url = nodes().get(0) + "/v1/health/service/" + URLEncoder.encode(service, UTF_8).replace("+", "%20")
        + (index == null ? "" : "?wait=" + WAIT_S + "s&index=" + index);
    Duration limit = TIMEOUT.plusSeconds(index == null ? 0 : WAIT_S);
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url)).header("Accept-Encoding", "gzip");
    if (StringUtils.hasText(discovery.getAclToken())) {
      request.header("X-Consul-Token", discovery.getAclToken());
    }
    CompletableFuture<HttpResponse<Void>> exchange =
        http.obtain().sendAsync(request.build(), HttpResponse.BodyHandlers.discarding());
    // A request's own timeout would not cover the body.
    return exchange.copy().orTimeout(limit.toMillis(), MILLISECONDS).whenComplete((any, way) -> exchange.cancel(true));
  }

  private static String indexOf(HttpResponse<Void> response) {
    if (response.statusCode() >= 500) {
      throw new IllegalStateException("status " + response.statusCode());
    }
    return response.headers().firstValue("X-Consul-Index")
        .filter(index -> response.statusCode() == 200 && index.matches("[1-9][0-9]{0,19}"))
        .orElseThrow(() -> new Refusal("status " + response.statusCode() + ", or no index"));
  }

  /** The node works, but does not let this caller wait. That casts no doubt on its lists. */
  private static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    Refusal(String message) {
      super(message);
    }
  }
}

package muster.spring.lifecycle;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.endpoint.EndpointUtils;
import com.netflix.discovery.shared.resolver.DefaultEndpoint;
import com.netflix.discovery.shared.transport.EurekaHttpClient;
import com.netflix.discovery.shared.transport.EurekaHttpResponse;
import com.netflix.discovery.shared.transport.TransportClientFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sends a request to the first node that responds, with the transport and credentials of Eureka's client. That client
 * would wait 24 s or more for a node that hangs, so this asks the next node as soon as one is slow. Thread-safe.
 */
final class EurekaNodes {
  private static final long PATIENCE_MS = 300;
  private static final long TIMEOUT_MS = 2_000;

  private final EurekaClientConfig config;
  private final TransportClientFactory transport;
  private final Map<String, EurekaHttpClient> clients = new ConcurrentHashMap<>();
  private volatile String preferred;

  EurekaNodes(EurekaClientConfig config, TransportClientFactory transport) {
    this.config = config;
    this.transport = transport;
  }

  /** Lets the next request begin at this node. */
  void responded(String url) {
    preferred = url;
  }

  boolean haveResponded() {
    return preferred != null;
  }

  /** Returns the first success or 404. Throws if none comes in time. */
  <T> EurekaHttpResponse<T> send(Function<EurekaHttpClient, EurekaHttpResponse<T>> request) {
    CompletableFuture<EurekaHttpResponse<T>> first = new CompletableFuture<>();
    List<CompletableFuture<Void>> attempts = new ArrayList<>();
    for (String url : urls()) {
      if (!first.isDone()) {
        CompletableFuture<Void> attempt = CompletableFuture.runAsync(() -> ask(url, request, first), Gate.THREADS);
        attempts.add(attempt);
        CompletableFuture.anyOf(first, attempt).exceptionally(failure -> null)
            .completeOnTimeout(null, PATIENCE_MS, TimeUnit.MILLISECONDS).join();
      }
    }
    CompletableFuture.allOf(attempts.toArray(CompletableFuture<?>[]::new)).whenComplete((none, failure) ->
        first.completeExceptionally(new IllegalStateException("no node has accepted the request", failure)));
    return first.orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
  }

  void close() {
    clients.values().forEach(EurekaHttpClient::shutdown);
  }

  private <T> void ask(String url, Function<EurekaHttpClient, EurekaHttpResponse<T>> request,
      CompletableFuture<EurekaHttpResponse<T>> first) {
    EurekaHttpResponse<T> response =
        request.apply(clients.computeIfAbsent(url, absent -> transport.newClient(new DefaultEndpoint(url))));
    int status = response.getStatusCode();
    if (status / 100 != 2 && status != 404) {
      throw new IllegalStateException("the status is " + status);
    }
    if (!first.isDone()) {
      responded(url);
      first.complete(response);
    }
  }

  /** With nodes from DNS, the settings' URLs are unused defaults, so only the client's present node is known. */
  private List<String> urls() {
    String zone = InstanceInfo.getZone(config.getAvailabilityZones(config.getRegion()), null);
    List<String> configured = config.shouldUseDnsForFetchingServiceUrls() ? List.of()
        : EndpointUtils.getServiceUrlsFromConfig(config, zone, config.shouldPreferSameZoneEureka());
    return Stream.concat(Stream.of(preferred), configured.stream()).filter(Objects::nonNull).distinct().toList();
  }
}

package muster.spring.balancer;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.function.BiPredicate;
import org.springframework.cloud.client.loadbalancer.BlockingLoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.DeferringLoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestFactory;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.BufferingClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.InterceptingClientHttpRequestFactory;
import org.springframework.http.client.support.HttpRequestWrapper;

/**
 * The adapter for RestTemplate and RestClient. After Spring's balancer, it runs the remaining interceptors itself, and
 * ends them with a {@link BalancedRequest}. So they see one request, and cannot hide what the instance has responded.
 */
final class RestCalls extends LoadBalancerRequestFactory {
  private final LoadBalancerRequestFactory springs;
  private final boolean pins;

  private RestCalls(LoadBalancerRequestFactory springs) {
    super(null);
    this.springs = springs;
    this.pins = Transformers.areOwnIn(springs);
  }

  static Object around(Object springs) {
    return new RestCalls((LoadBalancerRequestFactory) springs);
  }

  @Override
  public LoadBalancerRequest<ClientHttpResponse> createRequest(
      HttpRequest original, byte[] originalBody, ClientHttpRequestExecution execution) {
    return springs.createRequest(original, originalBody, (request, body) -> {
      ClientHttpRequestFactory rest = restOfChain(unwrapped(original), request.getURI());
      return rest == null ? execution.execute(request, body) : send(rest, request, body);
    });
  }

  private static HttpRequest unwrapped(HttpRequest request) {
    return request instanceof HttpRequestWrapper wrapper ? unwrapped(wrapper.getRequest()) : request;
  }

  /** Null if the service has another balancer, or the application has wrapped Spring's classes in its own. */
  @SuppressWarnings("unchecked")
  private ClientHttpRequestFactory restOfChain(HttpRequest chain, URI chosen) {
    if (!(Fields.read(chain, "interceptors") instanceof List<?> all)
        || !(Fields.read(chain, "requestFactory") instanceof ClientHttpRequestFactory own)) {
      return null;
    }
    int balancer = 0;
    while (balancer < all.size() && !isBalancer(all.get(balancer))) {
      balancer++;
    }
    Attempts attempts = balancer == all.size() ? null : Handover.take(chosen);
    if (attempts == null) {
      return null;
    }
    // An interceptor may send a request again, or to another host. Only the first to the chosen one is balanced.
    ClientHttpRequestFactory end = (uri, method) -> attempts.claim(uri)
        ? new BalancedRequest(own, attempts.pinnedIf(pins), uri, method) : own.createRequest(uri, method);
    // Since Spring 7, a client can have its responses buffered.
    boolean buffers = Fields.read(chain, "bufferingPredicate") instanceof BiPredicate<?, ?> wanted
        && ((BiPredicate<URI, HttpMethod>) wanted).test(chosen, chain.getMethod());
    return new InterceptingClientHttpRequestFactory(buffers ? new BufferingClientHttpRequestFactory(end) : end,
        (List<ClientHttpRequestInterceptor>) all.subList(balancer + 1, all.size()));
  }

  private static boolean isBalancer(Object interceptor) {
    return interceptor instanceof BlockingLoadBalancerInterceptor
        || interceptor instanceof DeferringLoadBalancerInterceptor;
  }

  private static ClientHttpResponse send(ClientHttpRequestFactory rest, HttpRequest request, byte[] body)
      throws IOException {
    ClientHttpRequest copy = rest.createRequest(request.getURI(), request.getMethod());
    request.getHeaders().forEach(copy.getHeaders()::addAll);
    copy.getAttributes().putAll(request.getAttributes());
    copy.getBody().write(body);
    return copy.execute();
  }
}

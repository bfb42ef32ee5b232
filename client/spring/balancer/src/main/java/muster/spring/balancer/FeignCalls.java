package muster.spring.balancer;

import feign.Client;
import feign.Request;
import feign.Response;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.util.List;
import java.util.Set;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLSocketFactory;
import org.springframework.cloud.client.loadbalancer.LoadBalancedRetryFactory;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.cloud.openfeign.loadbalancer.FeignBlockingLoadBalancerClient;
import org.springframework.cloud.openfeign.loadbalancer.LoadBalancerFeignRequestTransformer;
import org.springframework.cloud.openfeign.loadbalancer.RetryableFeignBlockingLoadBalancerClient;

/** The adapter for Feign. It stands between Spring's balancing client and the one that sends. */
final class FeignCalls implements Client {
  private static final Set<String> DEFAULT_CLIENTS = Set.of("feign.Client$Default", "feign.DefaultClient");

  private final Client own;
  private final boolean pins;

  private FeignCalls(Client own, boolean pins) {
    this.own = own;
    this.pins = pins;
  }

  /** A copy of one of Spring's two balancing clients, with this adapter. */
  @SuppressWarnings("unchecked")
  static Object around(Object springs) {
    if (!(Fields.read(springs, "delegate") instanceof Client own)
        || !(Fields.read(springs, "loadBalancerClient") instanceof LoadBalancerClient balancer)
        || !(Fields.read(springs, "loadBalancerClientFactory") instanceof LoadBalancerClientFactory factory)) {
      return springs;
    }
    var transformers = (List<LoadBalancerFeignRequestTransformer>) Fields.read(springs, "transformers");
    Client adapter = new FeignCalls(own, Transformers.areOwnIn(springs));
    return springs instanceof FeignBlockingLoadBalancerClient
        ? new FeignBlockingLoadBalancerClient(adapter, balancer, factory, transformers)
        : new RetryableFeignBlockingLoadBalancerClient(adapter, balancer,
            (LoadBalancedRetryFactory) Fields.read(springs, "loadBalancedRetryFactory"), factory, transformers);
  }

  @Override
  public Response execute(Request request, Request.Options options) throws IOException {
    boolean hasRetryer = FeignRetryers.takeMark();
    URI uri = Handover.hasOffer() ? URI.create(request.url()) : null;
    Attempts attempts = uri == null ? null : Handover.take(uri);
    if (attempts == null) {
      return own.execute(request, options);
    }
    return attempts.pinnedIf(pins).sendBlocking(uri, hasRetryer, attempt -> {
      Response response = send(attempt, options, attempt.uri == uri ? request : Request.create(request.httpMethod(),
          attempt.uri.toString(), request.headers(), request.body(), request.charset(), request.requestTemplate()));
      attempt.responded(response.status());
      return response;
    });
  }

  private Response send(Attempt attempt, Request.Options options, Request request) throws IOException {
    if (DEFAULT_CLIENTS.contains(own.getClass().getName())) {
      UrlConnections urls = new UrlConnections(attempt);
      try {
        return defaultClient(urls).execute(request, options);
      } catch (IOException error) {
        throw urls.explain(error);
      }
    }
    Attempts.BlockingSender<Response> sender = same -> own.execute(request, options);
    return Interruptions.send(attempt, own.getClass().getName().equals("feign.hc5.ApacheHttp5Client")
        ? same -> ApacheClients.send(Fields.read(own, "client"), null, null, attempt, sender) : sender);
  }

  private Client defaultClient(UrlConnections urls) {
    return new Client.Default((SSLSocketFactory) Fields.read(own, "sslContextFactory"),
        (HostnameVerifier) Fields.read(own, "hostnameVerifier"),
        !Boolean.FALSE.equals(Fields.read(own, "disableRequestBuffering"))) {
      @Override
      public HttpURLConnection getConnection(URL url) throws IOException {
        return urls.follow(super.getConnection(url));
      }
    };
  }
}

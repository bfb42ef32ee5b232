package muster.spring.balancer;

import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.CLIENT_RESPONSE_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_ALREADY_ROUTED_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_REQUEST_URL_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_ROUTE_ATTR;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Optional;
import muster.spring.balancer.Attempt.Stage;
import org.springframework.cloud.gateway.config.HttpClientCustomizer;
import org.springframework.cloud.gateway.filter.GatewayFilter;
import org.springframework.cloud.gateway.filter.GatewayFilterChain;
import org.springframework.cloud.gateway.filter.GlobalFilter;
import org.springframework.cloud.gateway.filter.OrderedGatewayFilter;
import org.springframework.cloud.gateway.filter.ReactiveLoadBalancerClientFilter;
import org.springframework.cloud.gateway.filter.factory.RetryGatewayFilterFactory;
import org.springframework.cloud.gateway.filter.factory.RetryGatewayFilterFactory.RetryConfig;
import org.springframework.cloud.gateway.route.Route;
import org.springframework.core.Ordered;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.netty.http.client.HttpClient;
import reactor.netty.http.client.HttpClientRequest;
import reactor.netty.http.client.HttpClientResponse;

/** The adapter for the WebFlux gateway. It runs right after Spring's balancer, and so below the filters of routes. */
final class FluxGatewayCalls implements GlobalFilter, Ordered, HttpClientCustomizer {
  @Override
  public int getOrder() {
    return ReactiveLoadBalancerClientFilter.LOAD_BALANCER_CLIENT_FILTER_ORDER + 1;
  }

  @Override
  public Mono<Void> filter(ServerWebExchange exchange, GatewayFilterChain chain) {
    URI uri = exchange.getAttribute(GATEWAY_REQUEST_URL_ATTR);
    Attempts attempts = uri == null ? null : Handover.take(uri);
    if (attempts == null) {
      return chain.filter(exchange);
    }
    if ("websocket".equalsIgnoreCase(exchange.getRequest().getHeaders().getUpgrade())) {
      return chain.filter(exchange).contextWrite(context -> context.put(Attempts.class, attempts));
    }
    return attempts.send(uri, () -> hasRetryFilter(exchange), attempt -> {
      if (attempt.uri != uri) {
        exchange.getAttributes().put(GATEWAY_REQUEST_URL_ATTR, attempt.uri);
        exchange.getAttributes().remove(GATEWAY_ALREADY_ROUTED_ATTR);
      }
      return send(attempt, exchange, chain);
    });
  }

  /** Lets the gateway's client tell how far each request has come. */
  @Override
  public HttpClient customize(HttpClient client) {
    return client.doOnRequest((request, connection) -> attemptOf(request).ifPresent(attempt -> {
      try {
        attempt.beginWriting();
      } catch (IOException aborted) {
        throw new UncheckedIOException(aborted);
      }
    })).doAfterRequest((request, connection) -> attemptOf(request).ifPresent(one -> one.setStage(Stage.SENT)));
  }

  private static Optional<Attempt> attemptOf(HttpClientRequest request) {
    return request.currentContextView().getOrEmpty(Attempt.class);
  }

  private static Mono<Void> send(Attempt attempt, ServerWebExchange exchange, GatewayFilterChain chain) {
    WriteHooks hooks = attempt.attempts.service.hooks;
    attempt.setStage(hooks.firstStage());
    Object earlier = exchange.getAttribute(CLIENT_RESPONSE_ATTR);
    // A later filter may turn the response into an error.
    Runnable report = () -> {
      if (exchange.getAttributes().get(CLIENT_RESPONSE_ATTR) instanceof HttpClientResponse real && real != earlier) {
        hooks.learnFrom(attempt);
        attempt.responded(real.status().code());
      }
    };
    return chain.filter(withBodyFollowed(exchange, attempt)).doOnTerminate(report).doOnSuccess(done -> {
      HttpStatusCode status = exchange.getResponse().getStatusCode();
      if (status != null && attempt.end(Outcome.ofStatus(status.value()), status.value())) {
        hooks.learnFrom(attempt); // another filter than Spring's has sent the request
      }
    }).contextWrite(context -> context.put(Attempt.class, attempt));
  }

  /** A later filter may read the body before any connection is made. No other attempt could send it then. */
  private static ServerWebExchange withBodyFollowed(ServerWebExchange exchange, Attempt attempt) {
    HttpHeaders headers = exchange.getRequest().getHeaders();
    if (headers.getContentLength() <= 0 && headers.getFirst(HttpHeaders.TRANSFER_ENCODING) == null) {
      return exchange;
    }
    attempt.setStream();
    return exchange.mutate().request(new ServerHttpRequestDecorator(exchange.getRequest()) {
      @Override
      public Flux<DataBuffer> getBody() {
        attempt.setStage(Stage.WRITING);
        // An error of the body is that of the gateway's client.
        return super.getBody().doOnError(error -> attempt.end(Outcome.CALLER_ERROR, Call.NO_STATUS));
      }
    }).build();
  }

  private static boolean hasRetryFilter(ServerWebExchange exchange) {
    Route route = exchange.getAttribute(GATEWAY_ROUTE_ATTR);
    HttpMethod method = exchange.getRequest().getMethod();
    return route != null && route.getFilters().stream().anyMatch(filter -> retries(filter, method));
  }

  private static boolean retries(GatewayFilter filter, HttpMethod method) {
    if (filter instanceof OrderedGatewayFilter ordered) {
      return retries(ordered.getDelegate(), method);
    }
    return filter.getClass().getNestHost() == RetryGatewayFilterFactory.class
        && !(Fields.read(filter, "val$retryConfig") instanceof RetryConfig own && !own.getMethods().contains(method));
  }
}

package muster.spring.balancer;

import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_ALREADY_ROUTED_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_REQUEST_URL_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_ROUTE_ATTR;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import muster.spring.balancer.Attempt.Stage;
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
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The adapter for the WebFlux gateway. It runs right after Spring's balancer, and so below the filters of routes. */
final class FluxGatewayCalls implements GlobalFilter, Ordered {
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
      return chain.filter(exchange.mutate().request(followed(exchange.getRequest(), attempt)).build())
          .doOnSuccess(done -> {
            HttpStatusCode status = exchange.getResponse().getStatusCode();
            if (status != null) {
              attempt.responded(status.value());
            }
          });
    });
  }

  /** The gateway asks for the body once it is connected, and before it writes anything. */
  private static ServerHttpRequest followed(ServerHttpRequest request, Attempt attempt) {
    HttpHeaders headers = request.getHeaders();
    if (headers.getContentLength() > 0 || headers.getFirst(HttpHeaders.TRANSFER_ENCODING) != null) {
      attempt.setStream();
    }
    attempt.setStage(Stage.UNSENT);
    return new ServerHttpRequestDecorator(request) {
      @Override
      public Flux<DataBuffer> getBody() {
        try {
          attempt.beginWriting();
        } catch (IOException aborted) {
          throw new UncheckedIOException(aborted);
        }
        // An error of the body is that of the gateway's client.
        return super.getBody().doOnComplete(() -> attempt.setStage(Stage.SENT))
            .doOnError(error -> attempt.end(Outcome.CALLER_ERROR, Call.NO_STATUS));
      }
    };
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

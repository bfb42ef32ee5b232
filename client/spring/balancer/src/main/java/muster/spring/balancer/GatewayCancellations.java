package muster.spring.balancer;

import org.springframework.cloud.gateway.filter.GatewayFilterChain;
import org.springframework.cloud.gateway.filter.GlobalFilter;
import org.springframework.cloud.gateway.filter.ReactiveLoadBalancerClientFilter;
import org.springframework.core.Ordered;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

/** Gives a {@link Cancellation} to each attempt of the WebFlux gateway. */
final class GatewayCancellations implements GlobalFilter, Ordered {
  @Override
  public Mono<Void> filter(ServerWebExchange exchange, GatewayFilterChain chain) {
    Cancellation cancellation = new Cancellation();
    exchange.getAttributes().put(Cancellation.ATTRIBUTE, cancellation);
    return chain.filter(exchange).doOnCancel(cancellation::cancel);
  }

  @Override
  public int getOrder() {
    return ReactiveLoadBalancerClientFilter.LOAD_BALANCER_CLIENT_FILTER_ORDER - 1;
  }
}

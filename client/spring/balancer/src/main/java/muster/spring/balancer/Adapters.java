package muster.spring.balancer;

import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Puts an adapter into each of Spring's balancing HTTP clients. It goes by names, since any of the classes may be
 * missing. It leaves an application's subclasses alone, whose calls then count as Spring reports them.
 */
final class Adapters implements BeanPostProcessor {
  private static final String BALANCING = "org.springframework.cloud.client.loadbalancer.";
  private static final String FEIGN = "org.springframework.cloud.openfeign.loadbalancer.";

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return switch (bean.getClass().getName()) {
      case BALANCING + "LoadBalancerRequestFactory" -> RestCalls.around(bean);
      case BALANCING + "reactive.ReactorLoadBalancerExchangeFilterFunction",
          BALANCING + "reactive.RetryableLoadBalancerExchangeFilterFunction" -> WebClientCalls.around(bean);
      case FEIGN + "FeignBlockingLoadBalancerClient", FEIGN + "RetryableFeignBlockingLoadBalancerClient" ->
          FeignCalls.around(bean);
      case "org.springframework.cloud.gateway.server.mvc.handler.RestClientProxyExchange" ->
          MvcGatewayCalls.around(bean);
      case "org.springframework.web.reactive.socket.client.ReactorNettyWebSocketClient" ->
          name.equals("reactorNettyWebSocketClient") ? WebSocketCalls.around(bean) : bean;
      default -> bean;
    };
  }
}

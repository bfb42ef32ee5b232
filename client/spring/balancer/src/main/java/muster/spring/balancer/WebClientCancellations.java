package muster.spring.balancer;

import java.util.List;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cloud.client.loadbalancer.reactive.DeferringLoadBalancerExchangeFilterFunction;
import org.springframework.cloud.client.loadbalancer.reactive.LoadBalancedExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Gives a {@link Cancellation} to the requests of each WebClient.Builder that is a bean and balances its calls. */
final class WebClientCancellations implements BeanPostProcessor {
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof WebClient.Builder builder) {
      builder.filters(WebClientCancellations::insertFilter);
    }
    return bean;
  }

  /** It comes right before Spring's filter, so that it also sees the timeouts of the application's own filters. */
  private static void insertFilter(List<ExchangeFilterFunction> filters) {
    for (int at = 0; at < filters.size(); at++) {
      if (filters.get(at) instanceof DeferringLoadBalancerExchangeFilterFunction
          || filters.get(at) instanceof LoadBalancedExchangeFilterFunction) {
        filters.add(at, WebClientCancellations::exchange);
        return;
      }
    }
  }

  private static Mono<ClientResponse> exchange(ClientRequest request, ExchangeFunction next) {
    return Mono.defer(() -> {
      Cancellation cancellation = new Cancellation();
      return next.exchange(ClientRequest.from(request).attribute(Cancellation.ATTRIBUTE, cancellation).build())
          .doOnCancel(cancellation::cancel);
    });
  }
}

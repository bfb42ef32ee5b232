package muster.spring.balancer;

import org.springframework.cloud.gateway.server.mvc.config.GatewayMvcProperties;
import org.springframework.cloud.gateway.server.mvc.handler.RestClientProxyExchange;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.servlet.function.ServerResponse;

/** The adapter for the MVC gateway. It gives the gateway's RestClient a {@link BalancedRequest}. */
final class MvcGatewayCalls extends RestClientProxyExchange {
  private MvcGatewayCalls(RestClient client, GatewayMvcProperties properties) {
    super(client, properties);
  }

  static Object around(Object springs) {
    if (!(Fields.read(springs, "restClient") instanceof RestClient client)
        || !(Fields.read(springs, "properties") instanceof GatewayMvcProperties properties)
        || !(Fields.read(client, "clientRequestFactory") instanceof ClientHttpRequestFactory own)) {
      return springs;
    }
    return new MvcGatewayCalls(client.mutate().requestFactory((uri, method) -> {
      Attempts attempts = Handover.take(uri);
      return attempts == null ? own.createRequest(uri, method) : new BalancedRequest(own, attempts, uri, method);
    }).build(), properties);
  }

  @Override
  public ServerResponse exchange(Request request) {
    if (request.getServerRequest().attributes().get(Handover.OFFERED) instanceof Attempts attempts
        && attempts.claim(request.getUri())) {
      Handover.offer(attempts);
    } else {
      Handover.withdraw();
    }
    try {
      return super.exchange(request);
    } finally {
      Handover.withdraw();
    }
  }
}

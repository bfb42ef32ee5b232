package muster.interop.reactive;

import java.time.Duration;
import muster.interop.Client;
import muster.interop.GatewayClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.client.loadbalancer.reactive.LoadBalancedExchangeFilterFunction;
import org.springframework.cloud.gateway.route.RouteLocator;
import org.springframework.cloud.gateway.route.builder.RouteLocatorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;
import reactor.netty.http.client.HttpClient;

/**
 * WebClient and the WebFlux gateway. With retries, each attempt times out after a second. Without them, the whole call
 * is cancelled then, which Spring does not report.
 */
@Configuration(proxyBeanMethods = false)
class ReactiveClients {
  private static int patienceMs(Environment environment) {
    return GatewayClient.retries(environment) || Client.timeLimit(environment) == null ? 30_000 : 1000;
  }

  @Bean(defaultCandidate = false)
  @LoadBalanced
  WebClient.Builder balancedBuilder(Environment environment) {
    Duration attempt = GatewayClient.retries(environment) ? Duration.ofSeconds(1) : null;
    return WebClient.builder()
        .clientConnector(new ReactorClientHttpConnector(HttpClient.create().responseTimeout(attempt)));
  }

  @Bean("WebClient")
  Client webClient(@LoadBalanced WebClient.Builder builder, Environment environment) {
    return clientOf(builder.build(), environment);
  }

  /** A filter turns each error status into a bare exception. */
  @Bean("WebClient-checking")
  Client checkingWebClient(@LoadBalanced WebClient.Builder builder, Environment environment) {
    return clientOf(builder.clone().filter(ExchangeFilterFunction.ofResponseProcessor(response ->
        response.statusCode().isError() ? response.releaseBody().then(Mono.error(new IllegalStateException("bad")))
            : Mono.just(response))).build(), environment);
  }

  /** A filter makes each request anew, from its method, URL and headers. */
  @Bean("WebClient-anew")
  Client rebuildingWebClient(@LoadBalanced WebClient.Builder builder, Environment environment) {
    return clientOf(builder.clone().filter((request, next) -> next.exchange(ClientRequest
        .create(request.method(), request.url()).headers(all -> all.addAll(request.headers())).build())).build(),
        environment);
  }

  /** Made by hand, with the JDK's HttpClient. */
  @Bean("WebClient-JDK")
  Client handMadeWebClient(LoadBalancedExchangeFilterFunction balancer, Environment environment) {
    var jdk = java.net.http.HttpClient.newBuilder().version(java.net.http.HttpClient.Version.HTTP_1_1).build();
    return clientOf(
        WebClient.builder().clientConnector(new JdkClientHttpConnector(jdk)).filter(balancer).build(), environment);
  }

  /** Opens a WebSocket through the gateway, and returns its first message. */
  @Bean("WebSocket")
  Client webSocket(Environment environment) {
    return (service, headers) -> {
      String url = "ws://127.0.0.1:" + environment.getProperty("local.server.port") + "/" + service;
      return HttpClient.newConnection().websocket().uri(url).handle((in, out) -> in.receive().asString()).next()
          .single().block(Duration.ofSeconds(30));
    };
  }

  private static Client clientOf(WebClient client, Environment environment) {
    Duration patience = Duration.ofMillis(patienceMs(environment));
    return (service, headers) -> {
      WebClient.RequestBodySpec request = client.method(Client.method(headers)).uri("http://" + service + "/");
      if (Client.body(headers) != null) {
        request.bodyValue(Client.body(headers));
      }
      headers.forEach((name, value) -> {
        if (name.equals("Cookie")) {
          request.cookie(value.split("=")[0], value.split("=")[1]);
        } else {
          request.header(name, value);
        }
      });
      return request.retrieve().bodyToMono(String.class).timeout(patience).block();
    };
  }

  @Bean("WebFlux-gateway")
  Client gateway(Environment environment) {
    return new GatewayClient(environment, patienceMs(environment));
  }

  @Bean
  RouteLocator routes(RouteLocatorBuilder builder, Environment environment) {
    RouteLocatorBuilder.Builder routes = builder.routes();
    for (String service : GatewayClient.services(environment)) {
      routes.route(service, route -> route.path("/" + service)
          .filters(filters -> GatewayClient.retries(environment)
              ? filters.retry(1).metadata("response-timeout", 1000)
              : filters.retry(config -> config.setMethods(HttpMethod.PATCH))) // this leaves GETs to muster
          .uri("lb://" + service));
    }
    return routes.build();
  }
}

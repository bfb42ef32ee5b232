package muster.interop.servlet;

import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import muster.interop.Client;
import muster.interop.GatewayClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.gateway.server.mvc.filter.LoadBalancerFilterFunctions;
import org.springframework.cloud.gateway.server.mvc.filter.RetryFilterFunctions;
import org.springframework.cloud.gateway.server.mvc.handler.GatewayRouterFunctions;
import org.springframework.cloud.gateway.server.mvc.handler.HandlerFunctions;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.client.RestClient;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/** RestClient, Feign and the MVC gateway. */
@Configuration(proxyBeanMethods = false)
@EnableFeignClients(clients = ServletClients.AnyService.class)
class ServletClients {
  @FeignClient("any")
  interface AnyService {
    @GetMapping("/")
    String get(URI service, @RequestHeader Map<String, String> headers);
  }

  @Bean("Feign")
  Client feign(AnyService any) {
    return (service, headers) -> any.get(URI.create("http://" + service), headers);
  }

  /** It is no candidate by default, so that the gateway and Eureka's client do not take it for theirs. */
  @Bean(defaultCandidate = false)
  @LoadBalanced
  RestClient.Builder balancedBuilder() {
    JdkClientHttpRequestFactory connections =
        new JdkClientHttpRequestFactory(HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build());
    connections.setReadTimeout(Duration.ofSeconds(1));
    return RestClient.builder().requestFactory(connections);
  }

  @Bean("RestClient")
  Client restClient(@LoadBalanced RestClient.Builder builder) {
    RestClient client = builder.build();
    return (service, headers) -> client.get().uri("http://" + service + "/").headers(all -> headers.forEach(all::add))
        .retrieve().body(String.class);
  }

  @Bean("MVC-gateway")
  Client gateway(Environment environment) {
    return new GatewayClient(environment, 10_000);
  }

  @Bean
  RouterFunction<ServerResponse> routes(Environment environment) {
    return Stream.of(GatewayClient.services(environment)).map(service -> {
      RouterFunctions.Builder route = GatewayRouterFunctions.route(service).GET("/" + service, HandlerFunctions.http());
      if (GatewayClient.retries(environment)) {
        route.filter(RetryFilterFunctions.retry(2));
      }
      return route.filter(LoadBalancerFilterFunctions.lb(service)).build();
    }).reduce(RouterFunction::and).orElseThrow();
  }
}

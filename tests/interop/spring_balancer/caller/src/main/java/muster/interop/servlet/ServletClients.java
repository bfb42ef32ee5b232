package muster.interop.servlet;

import feign.Retryer;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import muster.interop.Client;
import muster.interop.GatewayClient;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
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
import org.springframework.http.HttpMethod;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.client.RestClient;
import org.springframework.web.servlet.function.RequestPredicates;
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

    @PostMapping("/")
    String post(URI service, @RequestHeader Map<String, String> headers, @RequestBody(required = false) String body);

    @PostMapping("/")
    String postNothing(URI service, @RequestHeader Map<String, String> headers);
  }

  @Bean("Feign")
  Client feign(AnyService any) {
    return (service, headers) -> {
      URI uri = URI.create("http://" + service);
      String body = Client.body(headers);
      return Client.method(headers) == HttpMethod.GET ? any.get(uri, headers)
          : body == null ? any.postNothing(uri, headers) : any.post(uri, headers, body);
    };
  }

  @Bean
  @ConditionalOnProperty("caller.feign-attempts")
  Retryer retryer(Environment environment) {
    return new Retryer.Default(1, 1, environment.getRequiredProperty("caller.feign-attempts", Integer.class));
  }

  /** It is no candidate by default, so that the gateway and Eureka's client do not take it for theirs. */
  @Bean(defaultCandidate = false)
  @LoadBalanced
  RestClient.Builder balancedBuilder() {
    return RestClient.builder();
  }

  /** With the JDK's HttpClient. */
  @Bean("RestClient")
  Client restClient(@LoadBalanced RestClient.Builder builder, Environment environment) {
    JdkClientHttpRequestFactory connections = new JdkClientHttpRequestFactory(HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1).followRedirects(HttpClient.Redirect.NORMAL).build());
    Duration limit = Client.timeLimit(environment);
    if (limit != null) {
      connections.setReadTimeout(limit);
    }
    return clientOf(builder.clone().requestFactory(connections).build());
  }

  /** With the default, which is Apache's client. An interceptor turns each error status into a bare exception. */
  @Bean("RestClient-Apache")
  Client checkingRestClient(@LoadBalanced RestClient.Builder builder) {
    return clientOf(builder.clone().requestInterceptor((request, body, next) -> {
      ClientHttpResponse response = next.execute(request, body);
      if (response.getStatusCode().isError()) {
        response.close();
        throw new IllegalStateException("bad status");
      }
      return response;
    }).build());
  }

  private static Client clientOf(RestClient client) {
    return (service, headers) -> {
      RestClient.RequestBodySpec request = client.method(Client.method(headers)).uri("http://" + service + "/")
          .headers(all -> headers.forEach(all::add));
      String body = Client.body(headers);
      return (body == null ? request : request.body(body)).retrieve().body(String.class);
    };
  }

  @Bean("MVC-gateway")
  Client gateway(Environment environment) {
    return new GatewayClient(environment, 30_000);
  }

  @Bean
  RouterFunction<ServerResponse> routes(Environment environment) {
    return Stream.of(GatewayClient.services(environment)).map(service -> {
      RouterFunctions.Builder route =
          GatewayRouterFunctions.route(service).route(RequestPredicates.path("/" + service), HandlerFunctions.http());
      if (GatewayClient.retries(environment)) {
        route.filter(RetryFilterFunctions.retry(2));
      }
      return route.filter(LoadBalancerFilterFunctions.lb(service)).build();
    }).reduce(RouterFunction::and).orElseThrow();
  }
}

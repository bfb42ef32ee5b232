package muster.bench;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.mock.http.client.MockClientHttpRequest;
import org.springframework.mock.http.client.MockClientHttpResponse;
import org.springframework.web.client.RestClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Counts the picks of one service's balancer, and whole calls of a RestClient. The supplier returns a fixed list and the
 * calls reach no network, so both cost almost nothing.
 */
@State(Scope.Benchmark)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class Picks {
  @Param({"spring", "automatic", "consistent_hash"})
  public String variant;
  @Param({"10", "1000"})
  public int instances;

  private ReactiveLoadBalancer<ServiceInstance> balancer;
  private RestClient client;
  private RequestData data;

  @EnableAutoConfiguration
  static class Application {}

  private record FixedList(List<ServiceInstance> list) implements ServiceInstanceListSupplier {
    @Override
    public String getServiceId() {
      return "orders";
    }

    @Override
    public Flux<List<ServiceInstance>> get() {
      return Flux.just(list);
    }
  }

  @Setup
  public void start() {
    List<ServiceInstance> list = new ArrayList<>();
    for (int number = 0; number < instances; number++) {
      list.add(new DefaultServiceInstance("orders-" + number, "orders", "127.0.0.1", 1 + number, false));
    }
    ApplicationContext application = new SpringApplicationBuilder(Application.class)
        .bannerMode(Banner.Mode.OFF)
        .properties("logging.level.root=error", "muster.balancer.enabled=" + !variant.equals("spring"),
            "muster.balancer.services." + (variant.equals("consistent_hash") ? "orders" : "other")
                + ".key-header=X-User")
        .initializers((GenericApplicationContext context) ->
            context.registerBean(ServiceInstanceListSupplier.class, () -> new FixedList(list)))
        .run();
    balancer = application.getBean(LoadBalancerClientFactory.class).getInstance("orders");
    if (balancer.getClass().getName().startsWith("muster") == variant.equals("spring")) {
      throw new IllegalStateException(variant + " has got " + balancer.getClass());
    }
    client = RestClient.builder().requestInterceptor(application.getBean(LoadBalancerInterceptor.class))
        .defaultHeader("X-User", "user-7").requestFactory((uri, method) -> {
          MockClientHttpRequest request = new MockClientHttpRequest(method, uri);
          request.setResponse(new MockClientHttpResponse());
          return request;
        }).build();
    HttpHeaders headers = new HttpHeaders();
    headers.add("X-User", "user-7");
    data = new RequestData(HttpMethod.GET, URI.create("http://orders/"), headers, null, Map.of());
  }

  @Benchmark
  public ServiceInstance pick() {
    Request<Object> request = new DefaultRequest<>(new RequestDataContext(data));
    return Mono.from(balancer.choose(request)).block().getServer();
  }

  @Benchmark
  public Object call() {
    return client.get().uri("http://orders/").retrieve().toBodilessEntity();
  }
}

package muster.bench;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import muster.spring.balancer.BalancerAutoConfiguration;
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
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerLifecycle;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.ResponseData;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counts the picks of one service's balancer. Its supplier returns a fixed list, and so costs almost nothing. */
@State(Scope.Benchmark)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class Picks {
  private static final ResponseData OK = new ResponseData(HttpStatus.OK, null, null, null);

  /** `automatic_reported` also reports the start and the end of each call, which Spring's round robin does not need. */
  @Param({"spring", "automatic", "automatic_reported", "consistent_hash"})
  public String variant;
  @Param({"10", "1000"})
  public int instances;

  private ReactiveLoadBalancer<ServiceInstance> balancer;
  private LoadBalancerLifecycle<Object, Object, ServiceInstance> reports;
  private RequestData data;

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
  @SuppressWarnings("unchecked")
  public void start() {
    List<ServiceInstance> list = new ArrayList<>();
    for (int number = 0; number < instances; number++) {
      list.add(new DefaultServiceInstance("orders-" + number, "orders", "host-" + number, 8080, false));
    }
    balancer = new SpringApplicationBuilder(LoadBalancerAutoConfiguration.class, BalancerAutoConfiguration.class)
        .bannerMode(Banner.Mode.OFF)
        .properties("logging.level.root=error", "muster.balancer.enabled=" + !variant.equals("spring"),
            "muster.balancer.services." + (variant.equals("consistent_hash") ? "orders" : "other")
                + ".key-header=X-User")
        .initializers((GenericApplicationContext context) ->
            context.registerBean(ServiceInstanceListSupplier.class, () -> new FixedList(list)))
        .run().getBean(LoadBalancerClientFactory.class).getInstance("orders");
    if (balancer.getClass().getName().startsWith("muster") == variant.equals("spring")) {
      throw new IllegalStateException(variant + " has got " + balancer.getClass());
    }
    if (variant.equals("automatic_reported")) {
      reports = (LoadBalancerLifecycle<Object, Object, ServiceInstance>) balancer;
    }
    HttpHeaders headers = new HttpHeaders();
    headers.add("X-User", "user-7");
    data = new RequestData(HttpMethod.GET, URI.create("http://orders/"), headers, null, Map.of());
  }

  @Benchmark
  public ServiceInstance pick() {
    Request<Object> request = new DefaultRequest<>(new RequestDataContext(data));
    Response<ServiceInstance> chosen = Mono.from(balancer.choose(request)).block();
    if (reports != null) {
      reports.onStartRequest(request, chosen);
      reports.onComplete(new CompletionContext<>(CompletionContext.Status.SUCCESS, request, chosen, OK));
    }
    return chosen.getServer();
  }
}

package muster.spring;

import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.reactive.EurekaReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Answers from muster's stream, or else from Eureka's list. Each subscription reads anew, as Gateway expects. */
class WatchingReactiveDiscoveryClient extends EurekaReactiveDiscoveryClient {
  private final Discovery discovery;

  WatchingReactiveDiscoveryClient(EurekaClient client, EurekaClientConfig config, Discovery discovery) {
    super(client, config);
    this.discovery = discovery;
  }

  @Override
  public Flux<ServiceInstance> getInstances(String vip) {
    return Mono.defer(() -> Mono.justOrEmpty(discovery.instances(vip)))
        .switchIfEmpty(Mono.defer(() -> super.getInstances(vip).collectList().flatMap(list -> follow(vip, list))))
        .flatMapIterable(list -> list);
  }

  @Override
  public Flux<String> getServices() {
    Mono<List<String>> fetched = super.getServices().collectList();
    if (HealthIndicators.areCalling()) {
      return fetched.flatMapIterable(discovery::servicesAtHand);
    }
    return Mono.defer(() -> after(discovery.followServices(), fetched)).flatMapIterable(discovery::services);
  }

  private Mono<List<ServiceInstance>> follow(String vip, List<ServiceInstance> fetched) {
    return after(discovery.follow(vip, !fetched.isEmpty()), Mono.fromSupplier(() -> discovery.bestList(vip, fetched)));
  }

  private static <T> Mono<T> after(CompletableFuture<Void> ready, Mono<T> next) {
    // Other callers share the future, so it must not be cancelled. Their code must not run on the watcher's thread.
    return ready.isDone() ? next : Mono.fromFuture(ready, true).publishOn(Schedulers.boundedElastic()).then(next);
  }
}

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

/** Answers from the starter's lists. Each subscription reads anew, as Gateway expects. */
class WatchingReactiveDiscoveryClient extends EurekaReactiveDiscoveryClient {
  private final Discovery discovery;

  WatchingReactiveDiscoveryClient(EurekaClient client, EurekaClientConfig config, Discovery discovery) {
    super(client, config);
    this.discovery = discovery;
  }

  @Override
  public Flux<ServiceInstance> getInstances(String vip) {
    return Mono.defer(() -> Mono.justOrEmpty(discovery.instances(vip)))
        .switchIfEmpty(Mono.defer(() -> after(discovery.follow(vip), ifNeeded(super.getInstances(vip))))
            .map(ofEureka -> discovery.bestList(vip, ofEureka)))
        .flatMapIterable(list -> list);
  }

  @Override
  public Flux<String> getServices() {
    if (Callers.isHealthCheck()) {
      return discovery.defersFetches() ? Flux.defer(() -> Flux.fromIterable(discovery.services(List.of())))
          : super.getServices();
    }
    return Mono.defer(() -> after(discovery.followServices(), ifNeeded(super.getServices())))
        .flatMapIterable(discovery::services);
  }

  /** The first read of Eureka's client blocks. */
  private <T> Mono<List<T>> ifNeeded(Flux<T> ofEureka) {
    return Mono.defer(() -> discovery.needsEurekasList()
        ? ofEureka.collectList().subscribeOn(Schedulers.boundedElastic()) : Mono.just(List.of()));
  }

  private static <T> Mono<T> after(CompletableFuture<Void> ready, Mono<T> next) {
    // Other callers share the future, so it must not be cancelled. Their code must not run on the watcher's thread.
    return ready.isDone() ? next : Mono.fromFuture(ready, true).publishOn(Schedulers.boundedElastic()).then(next);
  }
}

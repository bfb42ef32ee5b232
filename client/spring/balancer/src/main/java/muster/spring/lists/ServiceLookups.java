package muster.spring.lists;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.cache.Cache;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClient;
import org.springframework.cloud.client.discovery.composite.reactive.ReactiveCompositeDiscoveryClient;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.cloud.loadbalancer.core.CachingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.ApplicationContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Makes the discovery clients for the load balancer of one service. They are the application's, except that the
 * registry's client answers from a {@link FollowedList}. Spring's suppliers and its cache stay above them, and each
 * change empties that cache.
 */
final class ServiceLookups implements AutoCloseable {
  /** A lookup that has read the old list may store it after the change. So the cache is emptied again a few times. */
  private static final List<Duration> REPEATS = List.of(Duration.ofMillis(100), Duration.ofSeconds(2));

  private final ApplicationContext application;
  private final String service;
  private final Registry registry;
  private final List<DiscoveryClient> clients;
  /** Null if the application has replaced the registry's client. */
  private final FollowedList list;

  ServiceLookups(ApplicationContext ofService, Lists lists) {
    application = ofService.getParent();
    service = LoadBalancerClientFactory.getName(ofService.getEnvironment());
    registry = lists.registry();
    DiscoveryClient primary = application.getBean(DiscoveryClient.class);
    clients = primary instanceof CompositeDiscoveryClient all ? all.getDiscoveryClients() : List.of(primary);
    LoadBalancerCacheManager caches = ofService.getBeanProvider(LoadBalancerCacheManager.class).getIfAvailable();
    Cache cache =
        caches == null ? null : caches.getCache(CachingServiceInstanceListSupplier.SERVICE_INSTANCE_CACHE_NAME);
    list = clients.stream().filter(registry::isItsClient).findFirst()
        .map(client -> lists.follow(service, client, () -> evict(cache))).orElse(null);
  }

  DiscoveryClient blocking() {
    List<DiscoveryClient> own = new ArrayList<>(clients);
    own.replaceAll(client -> isFollowed(client) ? new Blocking(client, service, list) : client);
    return new CompositeDiscoveryClient(own);
  }

  ReactiveDiscoveryClient reactive() {
    ReactiveDiscoveryClient primary = application.getBean(ReactiveDiscoveryClient.class);
    List<ReactiveDiscoveryClient> own = new ArrayList<>(
        primary instanceof ReactiveCompositeDiscoveryClient all ? all.getDiscoveryClients() : List.of(primary));
    own.replaceAll(client -> isFollowed(client) ? new Reactive(client, service, list) : client);
    return new ReactiveCompositeDiscoveryClient(own);
  }

  @Override
  public void close() {
    if (list != null) {
      list.close();
    }
  }

  private boolean isFollowed(Object client) {
    return list != null && registry.isItsClient(client);
  }

  private void evict(Cache cache) {
    if (cache != null) {
      cache.evict(service);
      REPEATS.forEach(time -> FollowedList.after(time).execute(() -> cache.evict(service)));
    }
  }

  private record Blocking(DiscoveryClient client, String service, FollowedList list) implements DiscoveryClient {
    @Override
    public List<ServiceInstance> getInstances(String name) {
      return service.equals(name) ? list.lookUp().join() : client.getInstances(name);
    }

    @Override
    public List<String> getServices() {
      return client.getServices();
    }

    @Override
    public String description() {
      return client.description();
    }

    @Override
    public int getOrder() {
      return client.getOrder();
    }
  }

  private record Reactive(ReactiveDiscoveryClient client, String service, FollowedList list)
      implements ReactiveDiscoveryClient {
    @Override
    public Flux<ServiceInstance> getInstances(String name) {
      return service.equals(name) ? Mono.defer(this::lookUp).flatMapIterable(all -> all) : client.getInstances(name);
    }

    /** After a wait, the call goes on in one of Reactor's threads, so that it cannot hold up the lists. */
    private Mono<List<ServiceInstance>> lookUp() {
      CompletableFuture<List<ServiceInstance>> found = list.lookUp();
      return found.isDone() ? Mono.just(found.join()) : Mono.fromFuture(found).publishOn(Schedulers.boundedElastic());
    }

    @Override
    public Flux<String> getServices() {
      return client.getServices();
    }

    @Override
    public String description() {
      return client.description();
    }

    @Override
    public int getOrder() {
      return client.getOrder();
    }
  }
}

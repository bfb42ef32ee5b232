package muster.spring;

import com.netflix.discovery.EurekaClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.cloud.client.ServiceInstance;

/** Supplies the lists that no stream has: {@link EurekaFetches}, or else {@link WatchOnly}. Thread-safe. */
interface Fallback {
  /** As {@link Discovery#follow}. */
  CompletableFuture<Void> follow(String vip, boolean eurekaHasInstances);

  /** As {@link Discovery#followServices}. */
  CompletableFuture<Void> followServices();

  /** As {@link Discovery#bestList}, for an address that the stream does not cover. */
  List<ServiceInstance> list(String vip, List<ServiceInstance> ofEureka);

  /** Called after each heartbeat of Eureka's client. */
  default void eurekaFetched(EurekaClient client, long nowNs) {}

  default void close() {}
}

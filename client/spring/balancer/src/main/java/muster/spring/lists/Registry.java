package muster.spring.lists;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.cloud.client.ServiceInstance;

/** What differs between Nacos's client and Consul's. */
interface Registry {
  /**
   * A reason to read a list again.
   *
   * @param cursor tells the next wait which changes are known, or is null
   * @param mayLackInstances whether the node may have lost its data, so that an empty list proves nothing
   */
  record News(String cursor, boolean mayLackInstances) {
    static final News NONE = new News(null, false);
  }

  /** Whether this is the blocking or reactive discovery client. A subclass is not: its lists may depend on the call. */
  boolean isItsClient(Object client);

  /** The URLs of the configured nodes. */
  List<String> nodes();

  /** All other settings that decide which instances the client gets for the service, with its credential. */
  String selection(String service);

  /**
   * Tells whether the list may have changed since {@code cursor}, which is null at first. It may wait for a change, or
   * give null if there is none. It never fails.
   */
  CompletableFuture<News> awaitNews(String service, String cursor);

  /** Equal for two instances if a balancer or a filter cannot tell them apart. */
  default Object contentOf(ServiceInstance instance) {
    return instance;
  }
}

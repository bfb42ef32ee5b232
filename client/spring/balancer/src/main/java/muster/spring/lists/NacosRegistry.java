package muster.spring.lists;

import com.alibaba.cloud.nacos.NacosDiscoveryProperties;
import com.alibaba.cloud.nacos.NacosServiceManager;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.Event;
import com.alibaba.nacos.api.naming.listener.EventListener;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.StringUtils;

/**
 * Listens to the subscriptions of Nacos's client, which has its own copy of each list. That copy is not polled: a read
 * just after a reconnection replaces it by the node's list, even if the node has lost its data and holds back its push.
 */
final class NacosRegistry implements Registry {
  private static final Set<String> CLIENTS = Set.of("com.alibaba.cloud.nacos.discovery.NacosDiscoveryClient",
      "com.alibaba.cloud.nacos.discovery.reactive.NacosReactiveDiscoveryClient");
  /** A list without changes is read after this time, which keeps its file young. */
  private static final Duration REREAD = Duration.ofMinutes(10);

  private final NacosDiscoveryProperties settings;
  private final NacosServiceManager manager;
  private final Executor thread = Lists.pool("muster-lists-nacos-", 1, Integer.MAX_VALUE);
  /** Only that thread uses it. */
  private final Map<String, Listener> listeners = new HashMap<>();

  NacosRegistry(NacosDiscoveryProperties settings, NacosServiceManager manager) {
    this.settings = settings;
    this.manager = manager;
  }

  static Registry of(BeanFactory beans) {
    return new NacosRegistry(beans.getBean(NacosDiscoveryProperties.class), beans.getBean(NacosServiceManager.class));
  }

  @Override
  public boolean isItsClient(Object client) {
    return CLIENTS.contains(client.getClass().getName());
  }

  @Override
  public List<String> nodes() {
    String addresses = StringUtils.hasText(settings.getEndpoint()) ? settings.getEndpoint() : settings.getServerAddr();
    return Stream.of(addresses.split("[,;]")).map(String::strip)
        .map(address -> address.contains("://") ? address : "http://" + address).toList();
  }

  @Override
  public String selection(String service) {
    return Arrays.asList(settings.getNamespace(), settings.getGroup(), settings.getPassword()).toString();
  }

  @Override
  public CompletableFuture<News> awaitNews(String service, String cursor) {
    return CompletableFuture.supplyAsync(() -> {
      try {
        String now = listeners.computeIfAbsent(service, Listener::new).state();
        return now.equals(cursor) ? null : new News(now, false);
      } catch (NacosException | RuntimeException failure) {
        LogFactory.getLog(NacosRegistry.class).debug("Cannot subscribe to " + service, failure);
        return News.NONE;
      }
    }, thread);
  }

  private final class Listener implements EventListener {
    private final String service;
    private final AtomicLong changes = new AtomicLong();
    private NamingService subscribedAt;

    Listener(String service) {
      this.service = service;
    }

    @Override
    public void onEvent(Event event) {
      changes.incrementAndGet();
    }

    /** Differs from the last result if the list should be read. */
    String state() throws NacosException {
      NamingService client = manager.getNamingService(); // a refresh of the configuration may replace it
      if (client != subscribedAt) {
        client.subscribe(service, settings.getGroup(), this);
        subscribedAt = client;
        changes.incrementAndGet();
      }
      return changes + " " + System.nanoTime() / REREAD.toNanos();
    }
  }
}

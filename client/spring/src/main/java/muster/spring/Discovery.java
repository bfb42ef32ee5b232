package muster.spring;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.shared.Application;
import com.netflix.discovery.shared.Applications;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.util.StringUtils;

/**
 * What both discovery clients know beyond Eureka's list. A stream's list comes first, then that of Eureka's client or
 * of a poll, and then the one from disk. Sends no request until the program asks. Thread-safe.
 */
final class Discovery implements ApplicationListener<HeartbeatEvent>, AutoCloseable {
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final EurekaClientConfig config;
  private final Nodes nodes;
  private final ApplicationEventPublisher publisher;
  private final Runnable emptyCaches;
  private final boolean watchOnly;
  private final InstanceLists lists;
  private final ServiceNames services = new ServiceNames();
  private final DiskCache disk;
  private final InstanceWatcher watcher;
  private final ServicePoller poller;
  private final Fallback fallback;
  /** Eureka's heartbeats have a Long that counts up. These count down, so that no two are equal. */
  private final AtomicLong heartbeats = new AtomicLong();
  /** Listeners may be slow, so they get a thread of their own. One event that waits stands for all later changes. */
  private final ExecutorService announcer = new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES,
      new ArrayBlockingQueue<>(1), Follower.threads("muster-events"), new ThreadPoolExecutor.DiscardPolicy());

  /** {@code emptyCaches} runs after a list of instances has changed. */
  Discovery(EurekaClientConfig config, Settings settings, Nodes nodes, ApplicationEventPublisher publisher,
      Runnable emptyCaches) {
    this.config = config;
    this.nodes = nodes;
    this.publisher = publisher;
    this.emptyCaches = emptyCaches;
    watchOnly = settings.watchOnly() && !config.shouldFetchRegistry() && appliesWith(config);
    boolean onlyUp = config.shouldFilterOnlyUpInstances();
    CacheFolder folder = settings.cacheDir() == null ? null
        : new CacheFolder(settings.cacheDir(), nodes::roots, settings.isDefaultDir() ? nodes::credential : null);
    lists = new InstanceLists(onlyUp, emptyCaches);
    disk = new DiskCache(folder, lists, services, this::changed);
    watcher = new InstanceWatcher(nodes, watchOnly, lists, disk, this::changed);
    poller = new ServicePoller(nodes, watchOnly, onlyUp, services, disk, this::announce);
    if (watchOnly) {
      WatchOnly polls = new WatchOnly(nodes, watcher, poller, lists, services, disk, this::changed);
      polls.start(config.getRegistryFetchIntervalSeconds(), emptyCaches, this::publishHeartbeat);
      fallback = polls;
    } else {
      fallback = new EurekaFetches(watcher, poller, lists, services, disk, emptyCaches);
    }
  }

  /** With other settings, Eureka's client asks other servers or lists other instances than the stream would. */
  static boolean appliesWith(EurekaClientConfig config) {
    return !config.shouldUseDnsForFetchingServiceUrls()
        && !StringUtils.hasText(config.getRegistryRefreshSingleVipAddress())
        && !StringUtils.hasText(config.fetchRegistryForRemoteRegions());
  }

  /** Whether Eureka's client fetches nothing, so that all lists come from here. */
  boolean watchOnly() {
    return watchOnly;
  }

  /** The stream's list of a VIP address. Without one, call {@link #follow} and then {@link #bestList}. */
  Optional<List<ServiceInstance>> instances(String vip) {
    boolean isKnown = vip != null && watcher.covers(vip) && disk.isRestored(vip);
    return isKnown ? Optional.of(lists.instances(vip)) : Optional.empty();
  }

  /** Adds a VIP address to the stream. The result completes when the caller should no longer wait for its list. */
  CompletableFuture<Void> follow(String vip, boolean eurekaHasInstances) {
    return appliesWith(config) ? fallback.follow(vip, eurekaHasInstances) : DONE;
  }

  /** The list to use after {@link #follow}. {@code ofEureka} must not change afterwards. */
  List<ServiceInstance> bestList(String vip, List<ServiceInstance> ofEureka) {
    return watcher.covers(vip) ? lists.instances(vip) : fallback.list(vip, ofEureka);
  }

  /** Begins to follow the names of the services. The result completes when the caller should no longer wait. */
  CompletableFuture<Void> followServices() {
    return appliesWith(config) ? fallback.followServices() : DONE;
  }

  /**
   * The names of the services, after {@link #followServices}. They include those whose instances are preserved, so that
   * Gateway keeps the routes.
   */
  List<String> services(List<String> ofEureka) {
    if (!appliesWith(config)) {
      return ofEureka;
    }
    boolean eurekaApplies = !poller.covers() && !ofEureka.isEmpty();
    if (eurekaApplies) {
      disk.saveServices(ofEureka);
    }
    Set<String> names = new TreeSet<>(eurekaApplies ? ofEureka : services.list());
    names.addAll(lists.services());
    List<String> ordered = new ArrayList<>(); // as in Eureka's list, with the newer ones at the end
    for (String name : ofEureka) {
      if (names.remove(name)) {
        ordered.add(name);
      }
    }
    ordered.addAll(names);
    return ordered;
  }

  /** The names for a health check, which must cost the registry nothing. */
  List<String> servicesAtHand(List<String> ofEureka) {
    return watchOnly ? services(ofEureka) : ofEureka;
  }

  /** The instances that the starter has, in the form of Eureka's list. */
  Applications applications() {
    Applications all = new Applications();
    for (InstanceInfo instance : lists.shownInstances()) {
      if (all.getRegisteredApplications(instance.getAppName()) == null) {
        all.addApplication(new Application(instance.getAppName()));
      }
      all.getRegisteredApplications(instance.getAppName()).addInstance(instance);
    }
    return all;
  }

  private void changed() {
    emptyCaches.run();
    announce();
  }

  /** Gateway builds its routes again after a heartbeat with a new value. */
  private void announce() {
    if (poller.isStarted()) {
      publishHeartbeat();
    }
  }

  private void publishHeartbeat() {
    announcer.execute(() -> publisher.publishEvent(new HeartbeatEvent(this, heartbeats.decrementAndGet())));
  }

  @Override
  public void onApplicationEvent(HeartbeatEvent event) {
    if (event.getSource() instanceof EurekaClient client) {
      eurekaFetched(client, System.nanoTime());
    }
  }

  void eurekaFetched(EurekaClient client, long nowNs) {
    fallback.eurekaFetched(client, nowNs);
  }

  @Override
  public void close() {
    watcher.close();
    poller.close();
    fallback.close();
    disk.close();
    announcer.shutdownNow();
    nodes.close();
  }
}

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
import muster.spring.Nodes.Node;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.util.StringUtils;

/**
 * What both discovery clients know beyond Eureka's list. A stream's list comes first, then that of Eureka's client or
 * of a poll, and then the one from disk. Sends no request until the program asks. Thread-safe.
 */
final class Discovery implements ApplicationListener<HeartbeatEvent>, AutoCloseable {
  /**
   * Each new name opens the stream again. A program with more names than this is probably going through all services,
   * and would be slow if it waited each time.
   */
  private static final int AWAITED_NAMES_MAX = 16;
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final EurekaClientConfig config;
  private final Nodes nodes;
  private final ApplicationEventPublisher publisher;
  private final Runnable emptyCaches;
  private final boolean isAlone;
  private final InstanceLists lists;
  private final ServiceNames services = new ServiceNames();
  private final DiskCache disk;
  private final InstanceWatcher watcher;
  private final ServicePoller poller;
  private final EurekaPoller eurekaPoller;
  /** When Eureka's client first reported a fetch, or null. */
  private volatile Long firstFetchNs;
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
    isAlone = settings.watchOnly() && !config.shouldFetchRegistry() && appliesWith(config);
    boolean onlyUp = config.shouldFilterOnlyUpInstances();
    CacheFolder folder = settings.cacheDir() == null ? null
        : new CacheFolder(settings.cacheDir(), () -> nodes.list().stream().map(Node::root).distinct().toList());
    lists = new InstanceLists(onlyUp, emptyCaches);
    disk = new DiskCache(folder, lists, services, this::changed);
    watcher = new InstanceWatcher(nodes, isAlone, lists, disk, this::changed);
    poller = new ServicePoller(nodes, isAlone, onlyUp, services, disk, this::announce);
    eurekaPoller = new EurekaPoller(nodes, watcher, poller, lists, services, onlyUp, this::polled);
    if (isAlone) {
      eurekaPoller.start(Math.max(config.getRegistryFetchIntervalSeconds(), 1), this::intervalEnded);
    }
  }

  /** With other settings, Eureka's client asks other servers or lists other instances than the stream would. */
  static boolean appliesWith(EurekaClientConfig config) {
    return !config.shouldUseDnsForFetchingServiceUrls()
        && !StringUtils.hasText(config.getRegistryRefreshSingleVipAddress())
        && !StringUtils.hasText(config.fetchRegistryForRemoteRegions());
  }

  /** Whether Eureka's client fetches nothing, so that all lists come from here. */
  boolean isAlone() {
    return isAlone;
  }

  /** The stream's list of a VIP address. Without one, call {@link #follow} and then {@link #bestList}. */
  Optional<List<ServiceInstance>> instances(String vip) {
    boolean isKnown = vip != null && watcher.covers(vip) && disk.isRestored(vip);
    return isKnown ? Optional.of(lists.instances(vip)) : Optional.empty();
  }

  /** Adds a VIP address to the stream. The result completes when the caller should no longer wait for its list. */
  CompletableFuture<Void> follow(String vip, boolean eurekaHasInstances) {
    if (!appliesWith(config)) {
      return DONE;
    }
    if (isAlone) {
      return followAlone(vip);
    }
    CompletableFuture<Void> ready = CompletableFuture.allOf(disk.restore(vip), watcher.follow(vip));
    return eurekaHasInstances && hasManyNames() ? DONE : ready;
  }

  /** The list to use after {@link #follow}. {@code ofEureka} must not change afterwards. */
  List<ServiceInstance> bestList(String vip, List<ServiceInstance> ofEureka) {
    if (watcher.covers(vip) || (isAlone && ofEureka.isEmpty())) {
      return lists.instances(vip);
    }
    if (!disk.isNewest(vip)) {
      return ofEureka;
    }
    if (ofEureka.isEmpty()) {
      return lists.instances(vip);
    }
    disk.save(vip, ofEureka);
    return ofEureka;
  }

  /** Begins to follow the names of the services. The result completes when the caller should no longer wait. */
  CompletableFuture<Void> followServices() {
    if (!appliesWith(config)) {
      return DONE;
    }
    CompletableFuture<Void> restored = disk.restoreServices();
    CompletableFuture<Void> listed = poller.follow();
    return !isAlone ? restored : CompletableFuture.allOf(restored, listed)
        .thenCompose(done -> poller.covers() ? DONE : eurekaPoller.firstPollOfServices());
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
    return isAlone ? services(ofEureka) : ofEureka;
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

  /** Each lookup has to wait for its list. So a program that goes through all services gets the rest at once. */
  private CompletableFuture<Void> followAlone(String vip) {
    if (hasManyNames() && !watcher.wanted().has(vip) && services.list().contains(vip)) {
      services.list().forEach(eurekaPoller::noteSpelling);
      watcher.follow(services.list());
    }
    eurekaPoller.noteSpelling(vip);
    return CompletableFuture.allOf(disk.restore(vip), watcher.follow(vip))
        .thenCompose(done -> watcher.covers(vip) ? DONE : eurekaPoller.firstPoll(vip));
  }

  private boolean hasManyNames() {
    return watcher.wanted().names().size() > AWAITED_NAMES_MAX;
  }

  private void polled(EurekaPoller.Need need) {
    if (!need.scope().isEmpty()) {
      watcher.eurekaFetched();
      disk.save(need.scope());
    }
    if (need.services()) {
      poller.eurekaFetched();
      disk.saveServices(services.list());
    }
    changed();
  }

  /** Does what follows each fetch of Eureka's client. Listeners such as Spring Boot Admin rely on its heartbeat. */
  private void intervalEnded() {
    lists.shuffle();
    emptyCaches.run();
    publishHeartbeat();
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
    if (event.getSource() instanceof EurekaClient client && !isAlone) {
      watcher.eurekaFetched();
      poller.eurekaFetched();
      replaceListsFromDisk(client);
      lists.shuffle();
      emptyCaches.run();
    }
  }

  /**
   * Where no stream works, Eureka's list goes to disk. What it lacks stays in use for a lease, since its server may
   * have lost its data.
   */
  private void replaceListsFromDisk(EurekaClient client) {
    if (firstFetchNs == null) {
      firstFetchNs = System.nanoTime();
    }
    if (System.nanoTime() - firstFetchNs > ServiceNames.PRESERVE_NS) {
      lists.dropRestored();
      if (!poller.covers()) {
        services.clear();
      }
    }
    for (String vip : disk.vips().stream().filter(one -> !watcher.covers(one)).toList()) {
      List<InstanceInfo> fetched = client.getInstancesByVipAddress(vip, false);
      if (!fetched.isEmpty() || !disk.isNewest(vip) || lists.instances(vip).isEmpty()) {
        disk.save(vip, fetched.stream().<ServiceInstance>map(EurekaServiceInstance::new).toList());
      }
    }
  }

  @Override
  public void close() {
    watcher.close();
    poller.close();
    eurekaPoller.close();
    disk.close();
    announcer.shutdownNow();
    nodes.close();
  }
}

package muster.spring;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.shared.Application;
import com.netflix.discovery.shared.Applications;
import java.io.IOException;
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
import muster.spring.balancer.CallListener;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/**
 * The lists of both discovery clients. They come from a stream, or else from polls, or else from disk. Sends no request
 * until the program asks. Thread-safe.
 */
final class Discovery implements SmartInitializingSingleton, ApplicationListener<HeartbeatEvent>, AutoCloseable {
  private static final String SAMPLE =
      "{\"service\": \"a\", \"id\": \"a\", \"address\": \"192.0.2.1\", \"status\": \"UP\"}";
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final EurekaClientConfig config;
  private final Nodes nodes;
  private final ApplicationEventPublisher publisher;
  private final Runnable emptyCaches;
  private final boolean defersFetches;
  private final InstanceLists lists;
  private final ServiceNames services = new ServiceNames();
  private final DiskCache disk;
  private final InstanceWatcher watcher;
  private final ServicePoller servicePoller;
  private final EurekaPoller eurekaPoller;
  private final Reporter reporter;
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
    defersFetches = settings.watchOnly() && appliesWith(config) && !config.shouldEnforceFetchRegistryAtInit()
        && !StringUtils.hasText(config.getBackupRegistryImpl());
    boolean onlyUp = config.shouldFilterOnlyUpInstances();
    CacheFolder folder = settings.cacheDir() == null ? null
        : new CacheFolder(settings.cacheDir(), nodes::roots, settings.isDefaultDir() ? nodes::credential : null);
    lists = new InstanceLists(onlyUp, emptyCaches);
    disk = new DiskCache(folder, lists, services, this::changed);
    watcher = new InstanceWatcher(nodes, lists, disk, this::changed);
    servicePoller = new ServicePoller(nodes, onlyUp, services, disk, this::announce);
    eurekaPoller = new EurekaPoller(nodes, watcher, servicePoller, lists, services, onlyUp, this::polled);
    reporter = new Reporter(nodes, watcher::currentNode);
    // What would follow each fetch of Eureka's client. Listeners such as Spring Boot Admin rely on the heartbeat.
    eurekaPoller.start(Math.max(config.getRegistryFetchIntervalSeconds(), 1), () -> {
      lists.shuffle();
      emptyCaches.run();
      publishHeartbeat();
    });
  }

  /** Loads what the first lookup needs, in the background. That lookup counts against the time limit of a call. */
  @Override
  public void afterSingletonsInstantiated() {
    announcer.execute(() -> {
      try {
        nodes.http();
        EurekaJson.read(EurekaJson.write(InstanceInfos.read(Follower.JSON.readTree(SAMPLE))));
      } catch (IOException | RuntimeException failure) {
        LogFactory.getLog(Discovery.class).debug("Cannot prepare the first lookup", failure);
      }
    });
  }

  /** With other settings, Eureka's client asks other servers or lists other instances than the stream would. */
  private static boolean appliesWith(EurekaClientConfig config) {
    return !config.shouldUseDnsForFetchingServiceUrls()
        && !StringUtils.hasText(config.getRegistryRefreshSingleVipAddress())
        && !StringUtils.hasText(config.fetchRegistryForRemoteRegions());
  }

  /** Whether the starter's lists are used at all. */
  boolean applies() {
    return appliesWith(config);
  }

  /** Whether Eureka's client should fetch nothing until it is read. */
  boolean defersFetches() {
    return defersFetches;
  }

  /**
   * Whether to read Eureka's client for what no stream has. The program may have given that client its own way to
   * authenticate or to connect. But nodes that are only down or slow must not make a fleet begin to fetch everything.
   */
  boolean needsEurekasList() {
    return config.shouldFetchRegistry()
        && (!applies() || (defersFetches ? eurekaPoller.isRefused() : eurekaPoller.isFailing()));
  }

  Nodes nodes() {
    return nodes;
  }

  /** Reports to the node of the stream. Where the starter's lists do not apply, it may not know the nodes. */
  CallListener reporter() {
    return applies() ? reporter : CallListener.NONE;
  }

  /** The stream's list of a VIP address. Without one, call {@link #follow} and then {@link #bestList}. */
  Optional<List<ServiceInstance>> instances(String vip) {
    Assert.notNull(vip, "The name of the service is null");
    return watcher.covers(vip) && disk.isRestored(vip) ? Optional.of(lists.instances(vip)) : Optional.empty();
  }

  /** Adds a VIP address to the stream. The result completes when the caller should no longer wait for its list. */
  CompletableFuture<Void> follow(String vip) {
    if (!applies()) {
      return DONE;
    }
    // Each lookup has to wait for its list. So a program that goes through all services gets the rest at once.
    if (watcher.hasManyNames() && !watcher.wanted().has(vip) && services.list().contains(vip)) {
      services.list().forEach(eurekaPoller::noteSpelling);
      watcher.follow(services.list());
    }
    eurekaPoller.noteSpelling(vip);
    return CompletableFuture.allOf(disk.restore(vip), watcher.follow(vip))
        .thenCompose(done -> watcher.covers(vip) ? DONE : eurekaPoller.firstPoll(vip));
  }

  /** The list to use after {@link #follow}. {@code ofEureka} is empty unless {@link #needsEurekasList}. */
  List<ServiceInstance> bestList(String vip, List<ServiceInstance> ofEureka) {
    return watcher.covers(vip) || ofEureka.isEmpty() ? lists.instances(vip) : ofEureka;
  }

  /** Begins to follow the names of the services. The result completes when the caller should no longer wait. */
  CompletableFuture<Void> followServices() {
    return !applies() ? DONE : CompletableFuture.allOf(disk.restoreServices(), servicePoller.follow())
        .thenCompose(done -> servicePoller.covers() ? DONE : eurekaPoller.firstPollOfServices());
  }

  /**
   * As {@link #bestList}, for the names of the services. They include those whose instances are preserved, so that
   * Gateway keeps the routes.
   */
  List<String> services(List<String> ofEureka) {
    Set<String> names = new TreeSet<>(servicePoller.covers() || ofEureka.isEmpty() ? services.list() : ofEureka);
    names.addAll(lists.services());
    return new ArrayList<>(names);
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

  private void polled(EurekaPoller.Need need) {
    if (!need.scope().isEmpty()) {
      watcher.eurekaFetched();
      disk.save(need.scope());
    }
    if (need.services()) {
      servicePoller.eurekaFetched();
      disk.saveServices(services.list());
    }
    changed();
  }

  private void changed() {
    emptyCaches.run();
    announce();
  }

  /** Gateway builds its routes again after a heartbeat with a new value. */
  private void announce() {
    if (servicePoller.isStarted()) {
      publishHeartbeat();
    }
  }

  private void publishHeartbeat() {
    announcer.execute(() -> publisher.publishEvent(new HeartbeatEvent(this, heartbeats.decrementAndGet())));
  }

  @Override
  public void onApplicationEvent(HeartbeatEvent event) {
    if (event.getSource() instanceof EurekaClient && needsEurekasList()) {
      watcher.eurekaFetched();
      servicePoller.eurekaFetched();
      emptyCaches.run();
    }
  }

  @Override
  public void close() {
    watcher.close();
    servicePoller.close();
    eurekaPoller.close();
    reporter.close();
    disk.close();
    announcer.shutdownNow();
    nodes.close();
  }
}

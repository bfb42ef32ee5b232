package muster.spring;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.cloud.client.ServiceInstance;

/** Falls back on polls. It exists only with {@code muster.watch.only}, where Eureka's client fetches nothing. */
final class WatchOnly implements Fallback {
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final InstanceWatcher watcher;
  private final ServicePoller poller;
  private final InstanceLists lists;
  private final ServiceNames services;
  private final DiskCache disk;
  private final Runnable changed;
  private final EurekaPoller eurekaPoller;

  /** {@code changed} runs after each poll. */
  WatchOnly(Nodes nodes, InstanceWatcher watcher, ServicePoller poller, InstanceLists lists, ServiceNames services,
      DiskCache disk, Runnable changed) {
    this.watcher = watcher;
    this.poller = poller;
    this.lists = lists;
    this.services = services;
    this.disk = disk;
    this.changed = changed;
    eurekaPoller = new EurekaPoller(nodes, watcher, poller, lists, services, lists.showsOnlyUp(), this::polled);
  }

  /** Does in each interval what would follow a fetch. Listeners such as Spring Boot Admin rely on the heartbeat. */
  void start(int intervalS, Runnable emptyCaches, Runnable publishHeartbeat) {
    eurekaPoller.start(Math.max(intervalS, 1), () -> {
      lists.shuffle();
      emptyCaches.run();
      publishHeartbeat.run();
    });
  }

  /** Each lookup has to wait for its list. So a program that goes through all services gets the rest at once. */
  @Override
  public CompletableFuture<Void> follow(String vip, boolean eurekaHasInstances) {
    if (watcher.hasManyNames() && !watcher.wanted().has(vip) && services.list().contains(vip)) {
      services.list().forEach(eurekaPoller::noteSpelling);
      watcher.follow(services.list());
    }
    eurekaPoller.noteSpelling(vip);
    return CompletableFuture.allOf(disk.restore(vip), watcher.follow(vip))
        .thenCompose(done -> watcher.covers(vip) ? DONE : eurekaPoller.firstPoll(vip));
  }

  @Override
  public CompletableFuture<Void> followServices() {
    return CompletableFuture.allOf(disk.restoreServices(), poller.follow())
        .thenCompose(done -> poller.covers() ? DONE : eurekaPoller.firstPollOfServices());
  }

  @Override
  public List<ServiceInstance> list(String vip, List<ServiceInstance> ofEureka) {
    return ofEureka.isEmpty() ? lists.instances(vip) : ofEureka;
  }

  @Override
  public void close() {
    eurekaPoller.close();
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
    changed.run();
  }
}

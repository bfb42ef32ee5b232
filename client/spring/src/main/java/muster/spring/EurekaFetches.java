package muster.spring;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.EurekaClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;

/** Falls back on the list that Eureka's client fetches, and then on the one from disk. Thread-safe. */
final class EurekaFetches implements Fallback {
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final InstanceWatcher watcher;
  private final ServicePoller poller;
  private final InstanceLists lists;
  private final ServiceNames services;
  private final DiskCache disk;
  private final Runnable emptyCaches;
  /** When Eureka's client first reported a fetch, or null. */
  private volatile Long firstFetchNs;
  /** Whether the fetches have gone on for a lease, so that a name which they lack has no instances. */
  private volatile boolean isComplete;

  EurekaFetches(InstanceWatcher watcher, ServicePoller poller, InstanceLists lists, ServiceNames services,
      DiskCache disk, Runnable emptyCaches) {
    this.watcher = watcher;
    this.poller = poller;
    this.lists = lists;
    this.services = services;
    this.disk = disk;
    this.emptyCaches = emptyCaches;
  }

  @Override
  public CompletableFuture<Void> follow(String vip, boolean eurekaHasInstances) {
    CompletableFuture<Void> ready = CompletableFuture.allOf(disk.restore(vip), watcher.follow(vip));
    return eurekaHasInstances && watcher.hasManyNames() ? DONE : ready;
  }

  @Override
  public CompletableFuture<Void> followServices() {
    CompletableFuture<Void> restored = disk.restoreServices();
    poller.follow();
    return restored;
  }

  @Override
  public List<ServiceInstance> list(String vip, List<ServiceInstance> ofEureka) {
    if (!disk.isNewest(vip)) {
      return ofEureka;
    }
    if (ofEureka.isEmpty()) {
      return isComplete ? ofEureka : lists.instances(vip);
    }
    disk.save(vip, ofEureka);
    return ofEureka;
  }

  @Override
  public void eurekaFetched(EurekaClient client, long nowNs) {
    watcher.eurekaFetched();
    poller.eurekaFetched();
    replaceListsFromDisk(client, nowNs);
    lists.shuffle();
    emptyCaches.run();
  }

  /**
   * Where no stream works, Eureka's list goes to disk. What it lacks stays in use for a lease, since its server may
   * have lost its data.
   */
  private void replaceListsFromDisk(EurekaClient client, long nowNs) {
    if (firstFetchNs == null) {
      firstFetchNs = nowNs;
    }
    if (nowNs - firstFetchNs > ServiceNames.PRESERVE_NS) {
      isComplete = true;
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
}

package muster.spring;

import com.netflix.appinfo.ApplicationInfoManager;
import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import com.netflix.discovery.AbstractDiscoveryClientOptionalArgs;
import com.netflix.discovery.DiscoveryClient;
import com.netflix.discovery.EurekaClientConfig;
import com.netflix.discovery.EurekaEventListener;
import com.netflix.discovery.shared.Applications;
import com.netflix.discovery.shared.transport.jersey.TransportClientFactories;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.springframework.cloud.netflix.eureka.CloudEurekaClient;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/**
 * Eureka's client, which registers as usual but fetches nothing until the program reads from it. Netflix's class
 * decides in its constructor whether it fetches. So the first read makes a second client that only fetches, and waits
 * for its first list. The reads that this class does not override call those that it does. Thread-safe.
 */
final class OnDemandClient extends CloudEurekaClient {
  private final EurekaClientConfig config;
  private final Discovery discovery;
  private final RemoteStatus status;
  private final Supplier<DiscoveryClient> newFetcher;
  private final ReentrantLock starting = new ReentrantLock();
  private volatile DiscoveryClient fetcher;
  private volatile boolean closed;

  OnDemandClient(ApplicationInfoManager manager, EurekaClientConfig config, TransportClientFactories<?> transport,
      AbstractDiscoveryClientOptionalArgs<?> args, ApplicationEventPublisher publisher, Discovery discovery) {
    super(manager, without("shouldFetchRegistry", config), transport, args, publisher);
    this.config = config;
    this.discovery = discovery;
    status = new RemoteStatus(discovery.nodes(), manager.getInfo(), config.getRegistryFetchIntervalSeconds());
    newFetcher =
        () -> new CloudEurekaClient(manager, without("shouldRegisterWithEureka", config), transport, args, publisher);
  }

  /** A view of the settings in which the method named {@code flag} returns false. */
  private static EurekaClientConfig without(String flag, EurekaClientConfig config) {
    return (EurekaClientConfig) Proxy.newProxyInstance(EurekaClientConfig.class.getClassLoader(),
        new Class<?>[] {EurekaClientConfig.class}, (proxy, method, arguments) ->
            method.getName().equals(flag) ? Boolean.FALSE : ReflectionUtils.invokeMethod(method, config, arguments));
  }

  @Override
  public EurekaClientConfig getEurekaClientConfig() {
    return config;
  }

  @Override
  public Applications getApplications() {
    if (discovery == null) { // Netflix's constructor counts the instances
      return super.getApplications();
    }
    return fetcher == null && Callers.isRoutine() ? discovery.applications() : fetcher().getApplications();
  }

  @Override
  public Applications getApplications(String serviceUrl) {
    return fetcher().getApplications(serviceUrl);
  }

  @Override
  public Applications getApplicationsForARegion(String region) {
    return fetcher().getApplicationsForARegion(region);
  }

  @Override
  public List<InstanceInfo> getInstancesByVipAddress(String vip, boolean secure, String region) {
    return fetcher().getInstancesByVipAddress(vip, secure, region);
  }

  @Override
  public InstanceInfo getNextServerFromEureka(String vip, boolean secure) {
    return fetcher().getNextServerFromEureka(vip, secure);
  }

  @Override
  public void registerEventListener(EurekaEventListener listener) {
    fetcher().registerEventListener(listener);
  }

  @Override
  public boolean unregisterEventListener(EurekaEventListener listener) {
    return fetcher != null && fetcher.unregisterEventListener(listener);
  }

  @Override
  public InstanceStatus getInstanceRemoteStatus() {
    return fetcher == null && Callers.isRoutine() ? status.get() : fetcher().getInstanceRemoteStatus();
  }

  /** The health indicator trusts the remote status only while this is short. */
  @Override
  public long getLastSuccessfulRegistryFetchTimePeriod() {
    if (fetcher != null) {
      return fetcher.getLastSuccessfulRegistryFetchTimePeriod();
    }
    return status == null ? -1 : status.ageMs(); // Netflix's constructor has started threads that may ask
  }

  /** Deregisters first, since both clients may share their connections. */
  @Override
  public void shutdown() {
    closed = true;
    super.shutdown();
    status.close();
    if (fetcher != null) {
      fetcher.shutdown();
    }
  }

  private DiscoveryClient fetcher() {
    if (fetcher == null) {
      Assert.state(!starting.isHeldByCurrentThread(), "Eureka's client was read from within its first fetch");
      starting.lock();
      try {
        if (fetcher == null) {
          startFetcher();
        }
      } finally {
        starting.unlock();
      }
    }
    return fetcher;
  }

  @SuppressWarnings("deprecation")
  private void startFetcher() {
    fetcher = newFetcher.get();
    // Each new client puts itself there, and code that finds it there may also shut it down or register a check.
    com.netflix.discovery.DiscoveryManager.getInstance().setDiscoveryClient(this);
    com.netflix.discovery.DiscoveryManager.getInstance().setEurekaClientConfig(config);
    status.close();
    if (closed) {
      fetcher.shutdown();
    }
  }
}

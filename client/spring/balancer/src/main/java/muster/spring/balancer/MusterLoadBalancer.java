package muster.spring.balancer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.EmptyResponse;
import org.springframework.cloud.client.loadbalancer.LoadBalancerLifecycle;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.SelectedInstanceCallback;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;

/**
 * Connects the {@link Balancer} of one service to Spring, which supplies the lists and asks for the first instance of
 * each request. The {@link Attempts} of a request do the rest. Thread-safe.
 */
final class MusterLoadBalancer
    implements ReactorServiceInstanceLoadBalancer, LoadBalancerLifecycle<Object, Object, ServiceInstance> {
  /** The whole list is read at most this often, since without Spring's cache that can cost a request. */
  static final long LISTING_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Choice WITHOUT_KEY = Choice.of(Policy.AUTOMATIC);
  private static final Log LOG = LogFactory.getLog(MusterLoadBalancer.class);

  final BalancerProperties settings;
  final Balancer balancer;
  final Watchdog watchdog;
  final RetryBudget budget = new RetryBudget();
  final WriteHooks hooks = new WriteHooks();
  private final String service;
  private final String keyHeader;
  private final SingletonSupplier<ServiceInstanceListSupplier> supplier;
  private final LongSupplier clock;
  private final Runnable countEjection;
  private final Roster roster;
  private final AtomicBoolean isListing = new AtomicBoolean();
  private volatile long nextListing;

  /** The clock gives nanoseconds from 0. */
  MusterLoadBalancer(String service, BalancerProperties settings, Supplier<ServiceInstanceListSupplier> supplier,
      LongSupplier clock, Runnable countEjection, CallListener listener) {
    this.service = service;
    this.settings = settings;
    this.keyHeader = settings.service(service).keyHeader();
    this.supplier = SingletonSupplier.of(supplier);
    this.clock = clock;
    this.countEjection = countEjection;
    this.balancer =
        new Balancer(settings, clock, () -> ThreadLocalRandom.current().nextDouble(), this::announce, listener);
    this.roster = new Roster(service, balancer, clock);
    this.watchdog = new Watchdog(service, settings, clock);
  }

  /** This begins no call, since an application may choose an instance and never report on it. */
  @Override
  @SuppressWarnings("rawtypes") // as in Spring's interface
  public Mono<Response<ServiceInstance>> choose(Request request) {
    ServiceInstanceListSupplier lists = supplier.obtain();
    return lists.get(request).next().map(list -> {
      if (list.isEmpty()) {
        LOG.warn("No servers available for service: " + service);
        return new EmptyResponse();
      }
      if (nextListing == 0) {
        readWholeList(lists);
      }
      ServiceInstance instance = pick(list, request);
      if (balancer.lastPickAt() >= nextListing) { // reading the clock again would cost as much as Spring's whole pick
        readWholeList(lists);
      }
      if (lists instanceof SelectedInstanceCallback callback) {
        callback.selectedServiceInstance(instance);
      }
      return new DefaultResponse(instance);
    });
  }

  @Override
  public void onStart(Request<Object> request) {
    // No instance is chosen yet.
  }

  @Override
  public void onStartRequest(Request<Object> request, Response<ServiceInstance> chosen) {
    InstanceKey key = keyOf(chosen);
    if (key != null) {
      Handover.offer(new Attempts(this, request, key));
    }
  }

  @Override
  public void onComplete(CompletionContext<Object, ServiceInstance, Object> report) {
    Handover.withdraw();
    InstanceKey key = keyOf(report.getLoadBalancerResponse());
    if (key != null && !Requests.attributes(report.getLoadBalancerRequest()).containsKey(Handover.TAKEN)) {
      balancer.report(key, Completion.outcomeOf(report));
    }
  }

  /** Null if the instance is not listed. */
  Call begin(InstanceKey key, Request<?> request) {
    return balancer.begin(key, choiceFor(request));
  }

  /** How many instances the service has. */
  int size() {
    return roster.size();
  }

  /** An instance for a request that has failed at these, if Spring offers another. */
  Mono<ServiceInstance> chooseOther(Request<?> request, List<InstanceKey> tried) {
    return supplier.obtain().get(request).next().mapNotNull(list -> {
      Offer offer = roster.offer(list);
      InstanceKey last = tried.get(tried.size() - 1);
      Set<InstanceKey> keys = new HashSet<>(offer.places().keySet());
      tried.forEach(keys::remove);
      keys.add(last); // so that a key goes where an ejection would send it
      InstanceKey picked = balancer.pick(balancer.select(keys), choiceFor(request), last);
      return picked == null || picked.equals(last) ? null : offer.instance(picked);
    });
  }

  private ServiceInstance pick(List<ServiceInstance> list, Request<?> request) {
    Offer offer = roster.offer(list);
    Selection among = offer.selection();
    InstanceKey tried = Requests.failedInstance(request);
    ServiceInstance previous = Requests.previousInstance(request);
    // If Spring still offers the previous instance, it is the only one, or the application wants it.
    if (previous != null && !offer.places().containsKey(roster.keyOf(previous))) {
      tried = roster.keyOf(previous);
      among = roster.selectionWith(offer, tried);
    }
    InstanceKey picked = balancer.pick(among, choiceFor(request), tried);
    if (picked == null) {
      return list.get(0); // another thread has just read a list without any of these
    }
    Integer place = offer.places().get(picked);
    if (place != null && !offer.stillHas(list, place)) {
      roster.forgetOffer();
      return pick(new ArrayList<>(list), request);
    }
    return place == null ? previous : offer.supplied()[place];
  }

  private Choice choiceFor(Request<?> request) {
    String key = keyHeader == null ? null : Requests.header(request, keyHeader);
    return key == null ? WITHOUT_KEY : Choice.ofKey(key);
  }

  private InstanceKey keyOf(Response<ServiceInstance> chosen) {
    return chosen == null || chosen.getServer() == null ? null : roster.keyOf(chosen.getServer());
  }

  /** Without a request, a supplier applies no hint, sticky session or retry. */
  private void readWholeList(ServiceInstanceListSupplier lists) {
    nextListing = clock.getAsLong() + LISTING_PAUSE_NANOS;
    roster.forgetUnlisted();
    if (isListing.compareAndSet(false, true)) {
      Mono.defer(() -> lists.get().next()).doFinally(signal -> isListing.set(false))
          .subscribe(roster::setWholeList, error -> LOG.debug("Cannot read all instances of " + service, error));
    }
  }

  private void announce(InstanceKey key, Duration ejection) {
    LOG.warn("Ejected " + key.id() + " of " + service + " at " + key.address() + " for " + ejection.toMillis()
        + " ms, because its calls fail");
    countEjection.run();
  }
}

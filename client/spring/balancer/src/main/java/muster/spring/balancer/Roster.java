package muster.spring.balancer;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.ServiceInstance;

/**
 * Tells the balancer which instances a service has. The list that Spring offers for a call may be filtered, so it can
 * add or change an instance, but only the whole list removes one. Thread-safe.
 */
final class Roster {
  /** The selections that keep their turns. The one that was unused for longest gives way. */
  static final int SELECTIONS_MAX = 32;
  /** An instance that is in offers but never in the whole list is forgotten this long after the last offer. */
  static final long UNLISTED_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final String WEIGHTED_LIST =
      "org.springframework.cloud.loadbalancer.core.LazyWeightedServiceInstanceList";
  private static final Log LOG = LogFactory.getLog(Roster.class);

  private final String service;
  private final Balancer balancer;
  private final LongSupplier clock;
  private final Map<InstanceKey, Endpoint> endpoints = new HashMap<>();
  /** Those that the whole list has not had yet, and when they were last offered. */
  private final Map<InstanceKey, Long> unlisted = new HashMap<>();
  private final Map<Set<InstanceKey>, Selection> selections = new LinkedHashMap<>(SELECTIONS_MAX, 0.75f, true);
  private boolean hasWarnedOfWeight;
  private volatile Map<String, InstanceKey> byAddress = Map.of();
  private volatile Offer lastOffer;

  Roster(String service, Balancer balancer, LongSupplier clock) {
    this.service = service;
    this.balancer = balancer;
    this.clock = clock;
  }

  /** Reads the list for a call. An instance that it repeats, as Spring's `weighted` does, counts once. */
  Offer offer(List<ServiceInstance> list) {
    Offer last = lastOffer;
    if (last != null && last.isOf(list)) {
      return last;
    }
    if (isWeighted(list)) {
      return offer(firstRound(list));
    }
    ServiceInstance[] supplied = list.toArray(ServiceInstance[]::new);
    Map<InstanceKey, Integer> places = new HashMap<>();
    for (int at = 0; at < supplied.length; at++) {
      places.putIfAbsent(Endpoints.keyOf(supplied[at]), at);
    }
    synchronized (this) {
      admit(places.values().stream().map(at -> supplied[at]).toList());
      lastOffer = new Offer(list, supplied, places, select(places.keySet()));
      return lastOffer;
    }
  }

  /** The selection before Spring took out the instance that a retry follows. The keys of the others must not move. */
  synchronized Selection selectionWith(Offer offer, InstanceKey tried) {
    Set<InstanceKey> keys = new HashSet<>(offer.places().keySet());
    keys.add(tried);
    return select(keys);
  }

  /** An empty list removes nothing, since Spring also supplies it when a lookup has failed. */
  synchronized void setWholeList(List<ServiceInstance> list) {
    if (list.isEmpty()) {
      return;
    }
    Set<InstanceKey> keys = new HashSet<>();
    boolean hasChanged = false;
    for (ServiceInstance instance : isWeighted(list) ? firstRound(list) : list) {
      InstanceKey key = Endpoints.keyOf(instance);
      if (keys.add(key) && !endpoints.containsKey(key)) {
        endpoints.put(key, Endpoints.read(instance));
        checkWeight(instance);
        hasChanged = true;
      }
    }
    unlisted.keySet().removeIf(keys::contains);
    hasChanged |= endpoints.keySet().removeIf(key -> !keys.contains(key) && !unlisted.containsKey(key));
    if (hasChanged) {
      publish();
    }
  }

  /** Call it regularly. */
  synchronized void forgetUnlisted() {
    long now = clock.getAsLong();
    List<InstanceKey> old = unlisted.keySet().stream().filter(key -> now - unlisted.get(key) > UNLISTED_NANOS).toList();
    old.forEach(unlisted::remove);
    old.forEach(endpoints::remove);
    if (!old.isEmpty()) {
      publish();
    }
    forgetOffer(); // reading the next offer renews its instances
  }

  void forgetOffer() {
    lastOffer = null;
  }

  int size() {
    return byAddress.size();
  }

  /** The key of an instance that Spring reports on. The MVC gateway reports it without its id. */
  InstanceKey keyOf(ServiceInstance instance) {
    InstanceKey key = Endpoints.keyOf(instance);
    return instance.getInstanceId() == null ? byAddress.getOrDefault(key.address(), key) : key;
  }

  private static boolean isWeighted(List<ServiceInstance> list) {
    return list.getClass().getName().equals(WEIGHTED_LIST);
  }

  /**
   * For each call, `weighted` makes a list that goes round the instances until their weights are spent, and that fills
   * as it is read. With the weights of a split, all of it can be 10,000 rounds.
   */
  private static List<ServiceInstance> firstRound(List<ServiceInstance> weighted) {
    Set<ServiceInstance> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    return weighted.stream().takeWhile(seen::add).toList();
  }

  private void admit(List<ServiceInstance> offered) {
    long now = clock.getAsLong();
    boolean hasChanged = false;
    for (ServiceInstance instance : offered) {
      Endpoint endpoint = Endpoints.read(instance);
      Endpoint before = endpoints.put(endpoint.key(), endpoint);
      if (before == null || unlisted.containsKey(endpoint.key())) {
        unlisted.put(endpoint.key(), now);
      }
      if (!endpoint.equals(before)) {
        checkWeight(instance);
        hasChanged = true;
      }
    }
    if (hasChanged) {
      publish();
    }
  }

  private Selection select(Set<InstanceKey> keys) {
    if (keys.size() == 1 && endpoints.size() > 1) {
      return balancer.select(keys); // it has no turns to keep, and sticky sessions would displace those that have
    }
    Selection selection = selections.computeIfAbsent(keys, balancer::select);
    if (selections.size() > SELECTIONS_MAX) {
      selections.remove(selections.keySet().iterator().next());
    }
    return selection;
  }

  private void publish() {
    balancer.update(endpoints.values());
    Map<String, InstanceKey> keys = new HashMap<>();
    endpoints.keySet().forEach(key -> keys.put(key.address(), key));
    byAddress = keys;
    lastOffer = null;
  }

  private void checkWeight(ServiceInstance instance) {
    if (!hasWarnedOfWeight && Endpoints.weightOf(instance).isEmpty()) {
      hasWarnedOfWeight = true;
      LOG.warn("The weight of " + Endpoints.keyOf(instance).id() + " of " + service + " cannot be read, and counts as "
          + Endpoints.USUAL_WEIGHT + "; register a whole number from 0 to 10000");
    }
  }
}

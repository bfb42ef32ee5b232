package muster.spring;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import muster.spring.EventReader.Batch;
import muster.spring.EventReader.Update;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;

/** The instances from the stream, from polls and from disk, by VIP address. Thread-safe; lookups take no lock. */
final class InstanceLists {
  private static final int PRESERVE_MAX_S = 600;

  /** Which instances may still run although a node's full list lacks them. */
  enum Doubt {
    NONE,
    /** Those from disk or from a poll: the cluster has started without its data, but before the last batch. */
    FROM_DISK_OR_POLL,
    /** The cluster has started without its data since the last batch. */
    ALL
  }

  private record Name(String service, String id) {
    Name(InstanceInfo instance) {
      this(serviceOf(instance), instance.getId());
    }
  }

  /**
   * Eureka's client shuffles its lists with each fetch, so that programs which take the first instance spread their
   * calls. Between two fetches an instance keeps its random rank, since Spring's round robin counts positions.
   */
  private record Ranked(long rank, ServiceInstance instance) {}

  private final boolean onlyUp;
  private final Runnable emptyCaches;
  private final Map<String, Map<String, InstanceInfo>> byService = new HashMap<>();
  private final Map<String, Map<Name, Ranked>> byVip = new HashMap<>();
  private final Map<Name, Long> preservedUntilNs = new HashMap<>();
  private final Set<Name> weightless = new HashSet<>();
  /** The instances from disk or from a poll, until a stream sends them. */
  private final Set<Name> fromDiskOrPoll = new HashSet<>();
  /** Those of them that are from a file that is over an hour old. */
  private final Set<Name> outdated = new HashSet<>();
  private final Set<String> changedServices = new HashSet<>();
  private final Set<String> changedVips = new HashSet<>();
  private final Map<String, List<ServiceInstance>> shownLists = new ConcurrentHashMap<>();
  private final Set<String> shownServices = ConcurrentHashMap.newKeySet();
  /** The addresses for which a node has sent lists, and whether the last ones may have lacked instances that run. */
  private Scope answered = Scope.NONE;
  private boolean wasDoubtful;
  private long batches;
  private volatile boolean isPolled;

  /** {@code emptyCaches} runs after a batch has changed a list. */
  InstanceLists(boolean onlyUp, Runnable emptyCaches) {
    this.onlyUp = onlyUp;
    this.emptyCaches = emptyCaches;
  }

  /** How Eureka's client compares VIP addresses. */
  static String key(String vip) {
    return vip.toUpperCase(Locale.ROOT);
  }

  /** The name of the instance's service, as the stream has it. */
  static String serviceOf(InstanceInfo instance) {
    return instance.getAppName().toLowerCase(Locale.ROOT);
  }

  List<ServiceInstance> instances(String vip) {
    return shownLists.getOrDefault(key(vip), List.of());
  }

  Set<String> services() {
    return shownServices;
  }

  synchronized List<InstanceInfo> shownInstances() {
    return known().stream().map(this::get).filter(this::isShown).toList();
  }

  /** How the instances write an address, other than those of the service with that name. */
  synchronized List<String> spellings(String key) {
    return byVip.getOrDefault(key, Map.of()).keySet().stream().map(this::get)
        .filter(instance -> !instance.getAppName().equals(key))
        .flatMap(instance -> Arrays.stream(instance.getVIPAddress().split(","))).filter(vip -> key(vip).equals(key))
        .distinct().toList();
  }

  /** Whether the lists have this instance with the same time of registration. */
  synchronized boolean hasRegistration(InstanceInfo instance) {
    InstanceInfo known = get(new Name(instance));
    return known != null
        && known.getLeaseInfo().getRegistrationTimestamp() == instance.getLeaseInfo().getRegistrationTimestamp();
  }

  boolean showsOnlyUp() {
    return onlyUp;
  }

  /** The services that have an instance here, also one that is not shown. */
  synchronized List<String> heldServices() {
    return byService.keySet().stream().sorted().toList();
  }

  /** How many batches were applied. */
  synchronized long batches() {
    return batches;
  }

  /** Whether a poll has changed the lists since a stream last sent all of them. */
  boolean isPolled() {
    return isPolled;
  }

  /**
   * Applies a batch of the stream for {@code scope}. Returns whether a service or a VIP address got its first instance,
   * or lost its last.
   */
  synchronized boolean apply(Batch batch, Scope scope, Doubt doubt, long nowNs) {
    batches++;
    isPolled &= !batch.complete();
    final boolean isResumedWider = !batch.complete() && !isPolled && !scope.equals(answered);
    answered = scope;
    wasDoubtful = batch.isolated() || doubt != Doubt.NONE;
    Predicate<Name> doubtful = name -> batch.isolated() || doubt == Doubt.ALL
        || (doubt == Doubt.FROM_DISK_OR_POLL && fromDiskOrPoll.contains(name));
    if (batch.complete()) {
      Set<String> unlisted = new HashSet<>(byService.keySet());
      batch.updates().stream().filter(Update::full).map(Update::service).forEach(unlisted::remove);
      unlisted.forEach(service -> removeOthers(service, Set.of(), doubtful, nowNs));
    }
    for (Update update : batch.updates()) {
      if (update.full()) {
        removeOthers(update.service(), update.instances().keySet(), doubtful, nowNs);
      }
      update.instances().forEach((id, instance) -> set(new Name(update.service(), id), instance));
      update.weightless().forEach(id -> weightless.add(new Name(update.service(), id)));
    }
    if (isResumedWider) { // the batch has listed all instances of the new addresses
      fromDiskOrPoll.stream().filter(name -> scope.selects(get(name))).toList()
          .forEach(name -> lose(name, doubtful.test(name), nowNs));
    }
    return settle(nowNs);
  }

  /**
   * Applies the instances that a poll for {@code scope} has found, which may include others. Returns false, and changes
   * nothing, unless {@link #batches} is still {@code batchesBefore}.
   */
  synchronized boolean applyPoll(
      Scope scope, List<InstanceInfo> found, boolean doubtful, long batchesBefore, long nowNs) {
    if (batches != batchesBefore) {
      return false;
    }
    isPolled = true;
    answered = answered.with(scope);
    wasDoubtful = doubtful;
    Map<Name, InstanceInfo> listed = new HashMap<>();
    found.forEach(instance -> listed.put(new Name(instance), instance));
    // A poll does not find an instance by its secure address. So it ends such a one only if no other lookup needs it.
    Predicate<Name> isJudged = name -> scope.finds(get(name))
        || (scope.selects(get(name)) && !answered.finds(get(name)) && !fromDiskOrPoll.contains(name));
    for (Name name : known().stream().filter(isJudged).toList()) {
      if (!listed.containsKey(name)) {
        lose(name, doubtful, nowNs);
      } else if (!scope.finds(listed.get(name))) {
        set(name, null);
      }
    }
    listed.forEach((name, instance) -> {
      if (scope.finds(instance)) {
        set(name, instance);
        fromDiskOrPoll.add(name);
      }
    });
    settle(nowNs);
    return true;
  }

  /**
   * Adds instances from disk, except those that a node has shown to be gone. Returns the same as {@link #apply}.
   * {@code isOutdated}: they give way to any list that is not empty.
   */
  synchronized boolean restore(List<InstanceInfo> stored, boolean isOutdated, long nowNs) {
    for (InstanceInfo instance : stored) {
      Name name = new Name(instance);
      boolean isLost = answered.finds(instance);
      if (get(name) == null && (!isLost || wasDoubtful)) {
        set(name, instance);
        fromDiskOrPoll.add(name);
        if (isOutdated) {
          outdated.add(name);
        }
        if (isLost) {
          lose(name, true, nowNs);
        }
      }
    }
    removeOutdated();
    return show();
  }

  synchronized void shuffle() {
    byVip.forEach((vip, instances) -> {
      instances.replaceAll((name, old) -> new Ranked(ThreadLocalRandom.current().nextLong(), old.instance()));
      shownLists.put(vip, ordered(vip));
    });
  }

  private List<ServiceInstance> ordered(String vip) {
    return byVip.get(vip).values().stream().sorted(Comparator.comparingLong(Ranked::rank)).map(Ranked::instance)
        .toList();
  }

  private List<Name> known() {
    return byService.entrySet().stream()
        .flatMap(service -> service.getValue().keySet().stream().map(id -> new Name(service.getKey(), id))).toList();
  }

  private InstanceInfo get(Name name) {
    return byService.getOrDefault(name.service(), Map.of()).get(name.id());
  }

  /** Handles the instances that a full list lacks. It says nothing of those that were restored for other addresses. */
  private void removeOthers(String service, Set<String> listed, Predicate<Name> doubtful, long nowNs) {
    byService.getOrDefault(service, Map.of()).keySet().stream().filter(id -> !listed.contains(id))
        .map(id -> new Name(service, id)).filter(name -> !fromDiskOrPoll.contains(name) || answered.selects(get(name)))
        .toList().forEach(name -> lose(name, doubtful.test(name), nowNs));
  }

  /**
   * Removes an instance that a node lacks. But if the node may have lost its data, the instance stays for the duration
   * of its lease, in which it registers again if it still runs.
   */
  private void lose(Name name, boolean doubtful, long nowNs) {
    if (doubtful) {
      int seconds = Math.min(get(name).getLeaseInfo().getDurationInSecs(), PRESERVE_MAX_S);
      preservedUntilNs.putIfAbsent(name, nowNs + TimeUnit.SECONDS.toNanos(seconds));
    } else if (!preservedUntilNs.containsKey(name)) {
      set(name, null);
    }
  }

  /** Ends each answer of a node. */
  private boolean settle(long nowNs) {
    preservedUntilNs.entrySet().stream().filter(entry -> nowNs - entry.getValue() >= 0).map(Map.Entry::getKey).toList()
        .forEach(name -> set(name, null));
    removeOutdated();
    restWeightless();
    return show();
  }

  /** Outdated instances are preserved only while their address has no others. */
  private void removeOutdated() {
    Map<String, Boolean> hasOthers = new HashMap<>();
    outdated.stream().filter(preservedUntilNs::containsKey)
        .filter(name -> Arrays.stream(vips(get(name))).anyMatch(
            vip -> hasOthers.computeIfAbsent(vip, key -> !outdated.containsAll(byVip.get(key).keySet()))))
        .toList().forEach(name -> set(name, null));
  }

  /** Replaces an instance. Null removes it. */
  private void set(Name name, InstanceInfo instance) {
    preservedUntilNs.remove(name);
    weightless.remove(name);
    fromDiskOrPoll.remove(name);
    outdated.remove(name);
    put(name, instance);
  }

  /** The Eureka API shows them as OUT_OF_SERVICE while another instance of their service is UP and has weight. */
  private void restWeightless() {
    Map<String, Boolean> hasOthers = new HashMap<>();
    for (Name name : weightless.stream().filter(one -> changedServices.contains(one.service())).toList()) {
      Map<String, InstanceInfo> known = byService.get(name.service());
      boolean rests = hasOthers.computeIfAbsent(name.service(), service -> known.values().stream().anyMatch(
          other -> other.getStatus() == InstanceStatus.UP && !weightless.contains(new Name(service, other.getId()))));
      InstanceInfo shown = new InstanceInfo(known.get(name.id())); // the program may still hold the old one
      shown.setStatusWithoutDirty(rests ? InstanceStatus.OUT_OF_SERVICE : InstanceStatus.UP);
      put(name, shown);
    }
  }

  private void put(Name name, InstanceInfo instance) {
    changedServices.add(name.service());
    Map<String, InstanceInfo> known = byService.computeIfAbsent(name.service(), service -> new HashMap<>());
    long rank = ThreadLocalRandom.current().nextLong();
    for (String vip : vips(instance == null ? known.remove(name.id()) : known.put(name.id(), instance))) {
      Ranked old = byVip.get(vip).remove(name);
      rank = old == null ? rank : old.rank();
      changedVips.add(vip);
    }
    for (String vip : vips(instance)) {
      byVip.computeIfAbsent(vip, key -> new HashMap<>())
          .put(name, new Ranked(rank, new EurekaServiceInstance(instance)));
      changedVips.add(vip);
    }
  }

  private boolean isShown(InstanceInfo instance) {
    return instance != null && (!onlyUp || instance.getStatus() == InstanceStatus.UP);
  }

  private String[] vips(InstanceInfo instance) {
    return isShown(instance) && instance.getVIPAddress() != null ? key(instance.getVIPAddress()).split(",")
        : new String[0];
  }

  private boolean show() {
    boolean setChanged = false;
    for (String vip : changedVips) {
      if (byVip.get(vip).isEmpty()) {
        byVip.remove(vip);
        setChanged |= shownLists.remove(vip) != null;
      } else {
        setChanged |= shownLists.put(vip, ordered(vip)) == null;
      }
    }
    for (String service : changedServices) {
      boolean shown = byService.get(service).values().stream().anyMatch(this::isShown);
      setChanged |= shown ? shownServices.add(service) : shownServices.remove(service);
      byService.remove(service, Map.of());
    }
    final boolean hasChanged = !changedVips.isEmpty();
    changedVips.clear();
    changedServices.clear();
    if (hasChanged) {
      emptyCaches.run(); // it comes last, since a cache may throw
    }
    return setChanged;
  }
}

package muster.spring;

import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import muster.spring.Nodes.Node;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Takes the place of the fetches of Eureka's client. At their interval, it polls the lists that the program needs and
 * that no stream supplies. While streams work, it sends nothing. Thread-safe.
 */
final class EurekaPoller implements AutoCloseable {
  private static final Log LOG = LogFactory.getLog(EurekaPoller.class);
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
  /** How long a first lookup waits for its poll if it has a list from disk. */
  private static final long BRIEF_WAIT_MS = 1_000;
  /** The same if it has nothing else, which leaves time to pass a node that hangs. */
  private static final long LONG_WAIT_MS = 8_000;
  /** Each name takes two requests. For more names than this, one request for the whole registry is made. */
  private static final int SINGLE_NAMES_MAX = 32;
  /** Redirects, missing credentials and unknown paths. Eureka's client may get past them. */
  private static final Set<Integer> OBJECTIONS = Set.of(301, 302, 303, 307, 308, 400, 401, 403, 404);

  /** What to poll: some VIP addresses, and maybe the names of all services. */
  record Need(Scope scope, boolean services) {
    boolean isEmpty() {
      return scope.isEmpty() && !services;
    }
  }

  private record Waits(CompletableFuture<Void> brief, CompletableFuture<Void> patient) {
    Waits() {
      this(new CompletableFuture<Void>().completeOnTimeout(null, BRIEF_WAIT_MS, TimeUnit.MILLISECONDS),
          new CompletableFuture<Void>().completeOnTimeout(null, LONG_WAIT_MS, TimeUnit.MILLISECONDS));
    }
  }

  private final Nodes nodes;
  private final InstanceWatcher watcher;
  private final ServicePoller servicePoller;
  private final InstanceLists lists;
  private final ServiceNames services;
  private final boolean onlyUp;
  private final Consumer<Need> polled;
  /** How the program first wrote each VIP address. */
  private final Map<String, String> spellings = new ConcurrentHashMap<>();
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
      1, Follower.threads("muster-polls"), new ScheduledThreadPoolExecutor.DiscardPolicy());
  private volatile boolean failing;
  private volatile boolean refused;
  // Guarded by this.
  /** What has had its first poll, even one that failed. */
  private Need tried = new Need(Scope.NONE, false);
  /** For the lookups whose first poll has not begun. */
  private Waits waiting;
  /** For those whose first poll is under way, or null. */
  private Waits running;
  // Only the thread uses the rest.
  /** The node that served the last poll, or null. */
  private Node current;

  /** The thread calls {@code polled} after it has applied a poll. */
  EurekaPoller(Nodes nodes, InstanceWatcher watcher, ServicePoller servicePoller, InstanceLists lists,
      ServiceNames services, boolean onlyUp, Consumer<Need> polled) {
    this.nodes = nodes;
    this.watcher = watcher;
    this.servicePoller = servicePoller;
    this.lists = lists;
    this.services = services;
    this.onlyUp = onlyUp;
    this.polled = polled;
  }

  /** The thread calls {@code afterEach} once in each interval, whether or not there was anything to poll. */
  void start(int intervalS, Runnable afterEach) {
    thread.scheduleWithFixedDelay(() -> {
      if (!poll(new Need(Scope.NONE, false))) { // streams supply everything again
        failing = false;
        current = null;
      }
      try {
        afterEach.run();
      } catch (RuntimeException failure) { // the executor would never run this task again
        LOG.warn("Cannot announce the end of an interval", failure);
      }
    }, intervalS, intervalS, TimeUnit.SECONDS);
  }

  /** Whether the last poll has failed at all nodes. */
  boolean isFailing() {
    return failing;
  }

  /** Whether it has, and a node has objected to the request itself or to its TLS. */
  boolean isRefused() {
    return failing && refused;
  }

  /** Call it before the stream is asked for the address. */
  void noteSpelling(String vip) {
    if (!watcher.wanted().all()) {
      spellings.putIfAbsent(InstanceLists.key(vip), vip);
    }
  }

  /** Polls an address that the stream is to follow, unless that was tried. The result ends the lookup's wait. */
  synchronized CompletableFuture<Void> firstPoll(String vip) {
    return tried.scope().has(vip) ? DONE : pollSoon(!lists.instances(vip).isEmpty());
  }

  /** The same for the names of all services. */
  synchronized CompletableFuture<Void> firstPollOfServices() {
    return tried.services() ? DONE : pollSoon(!services.list().isEmpty());
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  private CompletableFuture<Void> pollSoon(boolean hasList) {
    if (waiting == null) {
      waiting = new Waits();
      thread.execute(this::pollWhatIsNew);
    }
    boolean hasWaitedInVain = running != null && running.brief().isDone();
    return failing || (hasList && hasWaitedInVain) ? DONE : hasList ? waiting.brief() : waiting.patient();
  }

  private void pollWhatIsNew() {
    Waits waits;
    Need old;
    synchronized (this) {
      waits = waiting;
      running = waits;
      waiting = null;
      old = tried;
    }
    poll(old);
    synchronized (this) {
      running = null;
    }
    waits.brief().complete(null);
    waits.patient().complete(null);
  }

  /** Polls what neither a stream nor {@code skipped} has. Returns false if that is nothing. */
  private boolean poll(Need skipped) {
    Need need;
    long batches;
    do {
      batches = lists.batches();
      need = new Need(watcher.wanted().without(watcher.delivered()).without(skipped.scope()),
          servicePoller.isStarted() && !servicePoller.isDelivering() && !skipped.services());
    } while (!need.isEmpty() && !pollAnyNode(need, batches));
    synchronized (this) {
      tried = new Need(tried.scope().with(need.scope()), tried.services() || need.services());
    }
    return !need.isEmpty();
  }

  /** Returns false if a stream has sent lists meanwhile, which may be newer than the response. */
  private boolean pollAnyNode(Need need, long batches) {
    String lastFailure = "eureka.client.service-url has no URL with http or https";
    boolean hasObjected = false;
    Queue<EurekaApi> attempts = new ArrayDeque<>();
    try {
      List<Node> all = new ArrayList<>(nodes.list());
      // The first poll follows a wait for the stream, which begins at the first node. So that one may hang.
      Collections.rotate(all, all.contains(current) ? -all.indexOf(current) : -1);
      all.forEach(node -> attempts.add(new EurekaApi(nodes, node, false)));
    } catch (RuntimeException badSettings) {
      lastFailure = badSettings.toString();
    }
    while (!attempts.isEmpty() && !thread.isShutdown()) {
      EurekaApi api = attempts.remove();
      try {
        return pollNode(api, need, batches);
      } catch (IOException | RuntimeException failure) {
        LOG.debug("Cannot poll " + api.node(), failure);
        lastFailure = "at " + api.node() + ": " + failure;
        int status = failure instanceof Follower.Refused response ? response.status : 0;
        hasObjected |= failure instanceof SSLException || OBJECTIONS.contains(status);
        if (status == EurekaApi.ISOLATED_STATUS && !api.acceptsIsolated()) {
          attempts.add(new EurekaApi(nodes, api.node(), true));
        }
      }
    }
    if (!failing && !thread.isShutdown()) {
      LOG.warn("Cannot poll any node either, so "
          + (hasObjected ? "Eureka's client tries to fetch the lists" : "the lists stay as they are")
          + ". The last attempt: " + lastFailure);
    }
    refused = hasObjected;
    failing = true;
    current = null;
    return true;
  }

  private boolean pollNode(EurekaApi api, Need need, long batches) throws IOException {
    List<InstanceInfo> found = read(api, need);
    // After an outage, a node may have started from an older snapshot. Only a stream's cursor would make it say so.
    boolean doubtful =
        failing || api.acceptsIsolated() || api.mayHaveLostData(found.stream().anyMatch(lists::hasRegistration));
    if (!need.scope().isEmpty() && !lists.applyPoll(need.scope(), found, doubtful, batches, System.nanoTime())) {
      return false;
    }
    if (need.services()) {
      services.accept(found.stream().filter(instance -> !onlyUp || instance.getStatus() == InstanceStatus.UP)
          .map(InstanceLists::serviceOf).toList(), doubtful, System.nanoTime());
    }
    if (current == null) {
      LOG.info("Polling the instances at " + api.node() + " while no stream works");
    }
    current = api.node();
    failing = false;
    polled.accept(need);
    return true;
  }

  private List<InstanceInfo> read(EurekaApi api, Need need) throws IOException {
    Set<String> keys = need.scope().names();
    if (need.services() || need.scope().all() || keys.size() > SINGLE_NAMES_MAX
        || !keys.stream().allMatch(EurekaApi::fitsInPath)) {
      return api.all();
    }
    List<InstanceInfo> found = new ArrayList<>();
    for (String key : new TreeSet<>(keys)) {
      Set<String> known = new TreeSet<>(lists.spellings(key));
      known.add(spellings.getOrDefault(key, key));
      known.removeIf(spelling -> !EurekaApi.fitsInPath(spelling));
      found.addAll(api.withVip(key, known));
    }
    return found;
  }
}

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.curator.x.discovery.ServiceCache;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.ServiceType;

/** The services and callers of ZooKeeper. The README of the benchmark describes the commands and the output. */
public final class Agent {
  private static final int SESSION_MS = 10_000;
  private static final int PATIENCE_MS = 2_000; // for one registration or look-up of a sample
  private static final int PAUSE_MS = 250; // after a failure; muster's client begins with the same
  private static final String SERVICE = "orders";

  private interface Question {
    Collection<ServiceInstance<Void>> ask(String second) throws Exception;
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final String address;
  private final String nodes;

  private Agent(String address, String nodes) {
    this.address = address;
    this.nodes = nodes;
  }

  private static CuratorFramework open(String servers, boolean readOnly) {
    CuratorFramework client = CuratorFrameworkFactory.builder().connectString(servers).sessionTimeoutMs(SESSION_MS)
        .connectionTimeoutMs(PATIENCE_MS).retryPolicy(new RetryNTimes(PATIENCE_MS / PAUSE_MS, PAUSE_MS))
        .canBeReadOnly(readOnly).ensembleTracker(false).build();
    client.start();
    return client;
  }

  private ServiceDiscovery<Void> connect(String servers, boolean readOnly) throws Exception {
    ServiceDiscovery<Void> discovery =
        ServiceDiscoveryBuilder.builder(Void.class).client(open(servers, readOnly)).basePath("/services").build();
    discovery.start();
    return discovery;
  }

  private ServiceInstance<Void> instance(String name, String id) {
    return new ServiceInstance<>(name, id, address, 8080, null, null, System.currentTimeMillis(), ServiceType.DYNAMIC,
        null, true);
  }

  /** After the first success, Curator registers again whenever it has connected again. */
  private Void serve(String id) throws Exception {
    ServiceDiscovery<Void> discovery = connect(nodes, false);
    while (true) {
      try {
        discovery.registerService(instance(SERVICE, id));
        System.out.println("{\"registered\":\"" + id + "\",\"at_ms\":" + System.currentTimeMillis() + "}");
        return null;
      } catch (Exception error) {
        System.err.println(id + ": " + error);
        Thread.sleep(PAUSE_MS);
      }
    }
  }

  /**
   * Has a session with each server, and tries them in turn. One session for all would fail during the whole cut: in
   * read-only mode, ZooKeeper's client looks for a better server with a blocking connect that has no time limit.
   */
  private Question readOnly() throws Exception {
    List<ServiceDiscovery<Void>> sessions = new ArrayList<>();
    for (String server : nodes.split(",")) {
      sessions.add(connect(server, true));
    }
    AtomicInteger lastGood = new AtomicInteger();
    return second -> {
      for (int first = lastGood.get(), attempt = 0; attempt < sessions.size(); attempt++) {
        int index = (first + attempt) % sessions.size();
        var answer = threads.submit(() -> sessions.get(index).queryForInstances(SERVICE));
        try {
          var found = answer.get(PATIENCE_MS / sessions.size(), TimeUnit.MILLISECONDS);
          lastGood.set(index);
          return found;
        } catch (ExecutionException | TimeoutException error) {
          System.err.println("second " + second + ", server " + index + ": " + error);
        } finally {
          answer.cancel(true);
        }
      }
      throw new TimeoutException("no server has responded");
    };
  }

  private Map<String, Question> questions() throws Exception {
    ServiceDiscovery<Void> writer = connect(nodes, false);
    ServiceDiscovery<Void> reader = connect(nodes, false);
    ServiceCache<Void> cache = connect(nodes, false).serviceCacheBuilder().name(SERVICE).build();
    cache.start();
    Question register = second -> {
      ServiceInstance<Void> trial = instance("trial", address + "-" + second);
      try {
        writer.registerService(trial);
        return List.of();
      } finally {
        Callable<Void> remove = () -> {
          writer.unregisterService(trial);
          return null;
        };
        threads.submit(remove);
      }
    };
    return Map.of("register", register, "read", second -> reader.queryForInstances(SERVICE),
        "local", readOnly(), "cache", second -> cache.getInstances());
  }

  private Void sample(String second, String name, Question question) throws InterruptedException {
    long began = System.currentTimeMillis();
    Future<Collection<ServiceInstance<Void>>> answer = threads.submit(() -> question.ask(second));
    List<String> ids = null;
    try {
      ids = answer.get(PATIENCE_MS, TimeUnit.MILLISECONDS).stream().map(one -> '"' + one.getId() + '"').toList();
    } catch (ExecutionException | TimeoutException error) {
      answer.cancel(true);
      System.err.println("second " + second + ", " + name + ": " + error);
    }
    System.out.println("{\"second\":" + second + ",\"question\":\"" + name + "\",\"began_ms\":" + began
        + ",\"took_ms\":" + (System.currentTimeMillis() - began) + ",\"ids\":" + ids + "}");
    return null;
  }

  private void obey(BufferedReader lines) throws Exception {
    Map<String, Question> questions = null;
    Crowd crowd = null;
    for (String line; (line = lines.readLine()) != null; ) {
      String[] words = line.split(" ");
      switch (words[0]) {
        case "serve" -> threads.submit(() -> serve(words[1]));
        case "sample" -> {
          questions = questions == null ? questions() : questions;
          questions.forEach((name, question) -> threads.submit(() -> sample(words[1], name, question)));
        }
        case "crowd" -> {
          crowd = crowd == null ? new Crowd(nodes.split(","), server -> open(server, false), PATIENCE_MS) : crowd;
          crowd.offer(Long.parseLong(words[1]), Integer.parseInt(words[2]), Integer.parseInt(words[3]));
        }
        default -> throw new IllegalArgumentException("unknown command " + line);
      }
    }
  }

  public static void main(String[] arguments) {
    try {
      new Agent(arguments[0], arguments[1]).obey(new BufferedReader(new InputStreamReader(System.in)));
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }
}

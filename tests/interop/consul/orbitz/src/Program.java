package muster.interop;

import __client__.Consul;
import __client__.cache.ServiceHealthCache;
import __client__.model.State;
import __client__.model.agent.ImmutableRegistration;
import __client__.model.agent.Registration;
import __client__.model.catalog.ImmutableCatalogDeregistration;
import __client__.model.catalog.ImmutableCatalogRegistration;
import __client__.model.health.ImmutableService;
import __client__.option.ImmutableQueryOptions;
import java.util.Objects;
import java.util.concurrent.Semaphore;

/** Takes as many instances as its argument says through their life, and reads every document. It throws at a fault. */
public class Program {
  // Orbitz's cache refuses to start with the client's default timeout, whatever the server is.
  static final Consul consul = Consul.builder().withReadTimeoutMillis(60_000).build();
  static final Semaphore changes = new Semaphore(0);

  static void expect(Object seen, Object wanted) {
    if (!Objects.equals(seen, wanted)) throw new AssertionError(seen + " is not " + wanted);
  }

  static void await(ServiceHealthCache cache, int size) throws InterruptedException {
    System.out.println("waiting for " + size + " instances");
    while (cache.getMap().size() != size) changes.acquire();
  }

  static void readAll(int count) throws Exception {
    var agent = consul.agentClient();
    expect(agent.getAgent().getConfig().getDatacenter(), "dc1");
    expect(agent.getMembers().size(), 1);
    expect(agent.getServices().size(), count);
    expect(agent.getService("o0", ImmutableQueryOptions.builder().build()).getResponse().getPort(), 9000);
    var catalog = consul.catalogClient();
    String node = catalog.getNodes().getResponse().get(0).getNode();
    expect(catalog.getDatacenters().get(0), "dc1");
    expect(catalog.getServices().getResponse().containsKey("orders"), true);
    expect(catalog.getService("orders").getResponse().size(), count);
    expect(catalog.getNode(node).getResponse().getServices().size(), count);
    var health = consul.healthClient();
    expect(health.getServiceChecks("orders").getResponse().size(), count);
    expect(health.getNodeChecks(node).getResponse().size(), count);
    expect(health.getChecksByState(State.PASS).getResponse().size(), count);
    expect(consul.statusClient().getPeers().get(0), consul.statusClient().getLeader());
  }

  static void writeToCatalog() {
    var catalog = consul.catalogClient();
    var entry = consul.healthClient().getAllServiceInstances("orders").getResponse().get(0);
    var tagged = ImmutableService.copyOf(entry.getService()).withTags("primary");
    var update = ImmutableCatalogRegistration.builder()
        .node(entry.getNode().getNode()).address(entry.getNode().getAddress()).service(tagged).build();
    catalog.register(update);
    var primary = ImmutableQueryOptions.builder().addTag("primary").build();
    var found = consul.healthClient().getHealthyServiceInstances("orders", primary).getResponse();
    expect(found.size(), 1);
    expect(found.get(0).getChecks().size(), 1);
    catalog.register(update.withNode("outside").withService(tagged.withId("db").withService("db")));
    expect(catalog.getService("db").getResponse().size(), 1);
    catalog.deregister(ImmutableCatalogDeregistration.builder().node("outside").build());
    expect(catalog.getService("db").getResponse().size(), 0);
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      System.exit(1);
    });
    int count = Integer.parseInt(args[0]);
    var agent = consul.agentClient();
    var cache = ServiceHealthCache.newCache(consul.healthClient(), "orders");
    cache.addListener(instances -> changes.release());
    cache.start();
    changes.acquire();
    for (int number = 0; number < count; number++) {
      agent.register(ImmutableRegistration.builder().name("orders").id("o" + number).port(9000 + number)
          .enableTagOverride(true).check(Registration.RegCheck.ttl(600)).build());
      agent.fail("o" + number, "starting");
      expect(agent.getChecks().get("service:o" + number).getOutput().orElseThrow(), "starting");
      agent.pass("o" + number);
    }
    await(cache, count);
    readAll(count);
    writeToCatalog();
    agent.toggleMaintenanceMode("o0", true, "disk");
    await(cache, count - 1);
    agent.toggleMaintenanceMode("o0", false);
    await(cache, count);
    for (int number = 0; number < count; number++) agent.deregister("o" + number);
    await(cache, 0);
    System.exit(0);
  }
}

package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import com.netflix.appinfo.InstanceInfo;
import java.net.URI;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.ResponseData;
import org.springframework.cloud.client.loadbalancer.RetryableRequestContext;
import org.springframework.cloud.loadbalancer.core.RetryAwareServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.SameInstancePreferenceServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.WeightedServiceInstanceListSupplier;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatusCode;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Goal: the rules hold although Spring's lists are filtered, and its reports incomplete. Method: the test plays
 * Spring's supplier and clients, with a manual clock.
 */
class MusterLoadBalancerTest {
  private static final String HASHING = "services.ORDERS.key-header=X-User";
  private static final ServiceInstance A = instance("a");
  private static final ServiceInstance B = instance("b");
  private static final ServiceInstance C = instance("c");

  private final Heard heard = new Heard();
  private long now;
  private int ejections;
  private int listings;
  private List<ServiceInstance> whole = List.of(A, B, C);
  /** What a filter leaves for a request; null if there is no filter. */
  private List<ServiceInstance> filtered;
  private ServiceInstanceListSupplier supplier = new RetryAwareServiceInstanceListSupplier(new Lists());
  private MusterLoadBalancer balancer = balancer();

  private final class Lists implements ServiceInstanceListSupplier {
    @Override
    public String getServiceId() {
      return "orders";
    }

    @Override
    public Flux<List<ServiceInstance>> get() {
      listings++;
      return Flux.just(whole);
    }

    @Override
    @SuppressWarnings("rawtypes")
    public Flux<List<ServiceInstance>> get(Request request) {
      return Flux.just(filtered == null ? whole : filtered);
    }
  }

  private static final class Heard implements CallListener {
    final List<String> calls = new ArrayList<>();
    final Map<String, BooleanSupplier> ejections = new HashMap<>();

    @Override
    public void ended(String service, String version, boolean hasFailed) {
      calls.add(service + " " + version + (hasFailed ? " failed" : " worked"));
    }

    @Override
    public void ejected(String service, String id, BooleanSupplier isAvoided) {
      ejections.put(id + " of " + service, isAvoided);
    }
  }

  /** An instance of Eureka's application SHOP, which has the VIP address orders. */
  private static ServiceInstance ofShop(String id, String... metadata) {
    return new EurekaServiceInstance(InstanceInfo.Builder.newBuilder().setAppName("SHOP").setVIPAddress("orders")
        .setInstanceId(id).setHostName(id).setLastDirtyTimestamp(1).setMetadata(instance(id, metadata).getMetadata())
        .build());
  }

  private static ServiceInstance instance(String id, String... metadata) {
    Map<String, String> pairs = new HashMap<>();
    Stream.of(metadata).forEach(pair -> pairs.put(pair.split("=")[0], pair.split("=")[1]));
    return new DefaultServiceInstance(id, "orders", id, 80, false, pairs);
  }

  private static Request<Object> request(ServiceInstance previous, Map<String, Object> attributes, String... header) {
    HttpHeaders headers = new HttpHeaders();
    if (header.length > 0) {
      headers.add(header[0], header[1]);
    }
    return new DefaultRequest<>(new RetryableRequestContext(previous,
        new RequestData(HttpMethod.GET, URI.create("http://orders/"), headers, null, attributes)));
  }

  private static Request<Object> request(String... header) {
    return request(null, new HashMap<>(), header);
  }

  /** Without a watchdog, since no host here exists. */
  private MusterLoadBalancer balancer(String... settings) {
    String[] all = Stream.concat(Stream.of("connect-timeout=0", "dead-after=0"), Stream.of(settings))
        .toArray(String[]::new);
    return new MusterLoadBalancer("orders", Settings.of(all), () -> supplier, () -> now, () -> ejections++, heard);
  }

  private ServiceInstance choose(Request<Object> request) {
    return balancer.choose(request).block().getServer();
  }

  /** How many of so many picks each host gets. */
  private Map<String, Integer> picks(int count, Supplier<Request<Object>> requests) {
    Map<String, Integer> counts = new TreeMap<>();
    IntStream.range(0, count).forEach(number -> counts.merge(choose(requests.get()).getHost(), 1, Integer::sum));
    return counts;
  }

  private Map<String, Integer> picks(int count) {
    return picks(count, () -> request());
  }

  private void call(Request<Object> request, ServiceInstance instance, long millis, int status) {
    balancer.onStartRequest(request, new DefaultResponse(instance));
    now += millis * 1_000_000;
    complete(request, instance, status);
  }

  /** Sends as an adapter does. */
  private Mono<String> send(Request<Object> request, ServiceInstance instance, Function<Attempt, Mono<String>> sender) {
    balancer.onStartRequest(request, new DefaultResponse(instance));
    return Handover.take(instance.getUri()).send(instance.getUri(), () -> false, sender);
  }

  private void respond(Request<Object> request, ServiceInstance instance, long millis, int status) {
    send(request, instance, attempt -> Mono.fromRunnable(() -> {
      now += millis * 1_000_000;
      attempt.responded(status);
    })).block();
    complete(request, instance, status);
  }

  private void complete(Request<Object> request, ServiceInstance instance, int status) {
    balancer.onComplete(new CompletionContext<>(CompletionContext.Status.SUCCESS, request,
        new DefaultResponse(instance), new ResponseData(HttpStatusCode.valueOf(status), null, null, null)));
  }

  private void failThrice(ServiceInstance instance) {
    choose(request());
    IntStream.range(0, 3).forEach(number -> call(request(), instance, 1, 500));
  }

  /** Lets the next pick read the whole list. */
  private void relist(ServiceInstance... instances) {
    whole = List.of(instances);
    now += MusterLoadBalancer.LISTING_PAUSE_NANOS;
    choose(request());
  }

  @Test
  void picksWithoutReportsAreRoundRobinAndReadTheWholeListOnce() {
    assertThat(picks(300)).isEqualTo(Map.of("a", 100, "b", 100, "c", 100));
    assertThat(listings).isEqualTo(1);
  }

  @Test
  void withoutInstancesThereIsNoChoiceAndItsReportsAreIgnored() {
    whole = List.of();
    assertThat(choose(request())).isNull();
    balancer.onStartRequest(request(), new DefaultResponse(null));
    balancer.onComplete(new CompletionContext<>(CompletionContext.Status.DISCARD, request()));
    balancer.onComplete(new CompletionContext<>(CompletionContext.Status.FAILED, new Exception(), request(), null));
    whole = List.of(A);
    assertThat(balancer.choose().block().getServer()).isSameAs(A);
  }

  @Test
  void absenceFromFilteredListsKeepsAnEjection() {
    failThrice(A);
    filtered = List.of(C);
    relist(A, B, C);
    relist();
    filtered = List.of(A, B);
    assertThat(picks(20)).containsOnlyKeys("b");
    assertThat(ejections).isEqualTo(1);
  }

  @Test
  void absenceFromTheWholeListEndsAnEjection() {
    failThrice(A);
    relist(B, C);
    relist(A, B, C);
    assertThat(picks(300)).containsKey("a");
  }

  @Test
  void anInstanceThatOnlyOffersHaveIsForgottenAfterTheLast() {
    ServiceInstance extra = instance("extra");
    balancer = balancer("eject=5m");
    filtered = List.of(A, extra);
    failThrice(extra);
    for (int minute = 0; minute < 2; minute++) {
      now += Roster.UNLISTED_NANOS - MusterLoadBalancer.LISTING_PAUSE_NANOS;
      assertThat(picks(20)).containsOnlyKeys("a");
    }
    filtered = null;
    now += Roster.UNLISTED_NANOS;
    relist(A, B, C);
    filtered = List.of(A, extra);
    assertThat(picks(20)).containsKey("extra");
  }

  @Test
  void restartsThatEurekaShowsEndAnEjection() {
    InstanceInfo info = InstanceInfo.Builder.newBuilder().setAppName("orders").setInstanceId("a").setHostName("a")
        .setLastDirtyTimestamp(1).build();
    whole = List.of(new EurekaServiceInstance(info), B);
    failThrice(whole.get(0));
    assertThat(picks(20)).containsOnlyKeys("b");
    info.setLastDirtyTimestamp(2L);
    whole = List.of(new EurekaServiceInstance(info), B);
    assertThat(picks(20)).containsKey("a");
  }

  @Test
  void newSharesCountAtTheNextPickAndKeepAnEjection() {
    failThrice(A);
    whole = List.of(instance("a", "muster-share=90 others"), instance("b", "muster-share=90 others", "weight=1"),
        instance("c", "muster-share=10 version", "version=2", "nacos.weight=100.0"));
    Map<String, Integer> picks = picks(1000);
    assertThat(picks).containsOnlyKeys("b", "c");
    assertThat(picks.get("c")).isBetween(97, 103);
    assertThat(ejections).isEqualTo(1);
  }

  @Test
  void ofSpringsWeightedListOnlyTheFirstRoundIsRead() {
    whole = List.of(instance("a", "weight=10000"), instance("b", "weight=1"), instance("c", "weight=4737"));
    ServiceInstanceListSupplier weighted = new WeightedServiceInstanceListSupplier(new Lists());
    Roster roster = new Roster("orders", balancer.balancer, () -> now);
    Offer offer = roster.offer(weighted.get().blockFirst());
    assertThat(offer.supplied()).containsExactlyElementsOf(whole);
    assertThat(roster.offer(weighted.get().blockFirst())).isSameAs(offer);
  }

  @Test
  void retriesStayInTheGroupOfTheirKeyWhileItHasAnotherInstance() {
    balancer = balancer(HASHING);
    whole = List.of(instance("a", "muster-share=50 others"), instance("b", "muster-share=50 others"),
        instance("c", "muster-share=50 version", "version=2"));
    Map<String, Integer> moves = new HashMap<>();
    for (int user = 0; user < 100; user++) {
      Request<Object> request = request("X-User", "user-" + user);
      ServiceInstance first = choose(request);
      ServiceInstance second = balancer.chooseOther(request, List.of(Endpoints.keyOf(first))).block();
      moves.merge(first.getHost() + second.getHost(), 1, Integer::sum);
    }
    assertThat(moves).containsOnlyKeys("ab", "ba", "ca", "cb");
  }

  @Test
  void retriesLeaveGroupsThatHaveNoOtherInstance() {
    whole = List.of(instance("a", "muster-share=0.01 others"), instance("b", "muster-share=99.99 version"));
    choose(request());
    assertThat(picks(20, () -> request(whole.get(1), new HashMap<>()))).containsOnlyKeys("a");
  }

  @Test
  void theListenerHearsOfCallsOnlyInSplitsAndByTheNameAtTheNodes() {
    relist(ofShop("a"), ofShop("b"));
    respond(request(), whole.get(0), 1, 500);
    relist(ofShop("a", "muster-share=95 others", "version=1"), ofShop("b", "muster-share=5 guarded", "version=2"));
    respond(request(), whole.get(0), 1, 404);
    respond(request(), whole.get(1), 1, 503);
    send(request(), whole.get(1), attempt -> Mono.never()).subscribe().dispose();
    call(request(), whole.get(1), 1, 200);
    assertThat(heard.calls).containsExactly("shop null worked", "shop 2 failed", "shop 2 worked");
  }

  @Test
  void theListenerHearsNothingOfInstancesFromOtherClients() {
    whole = List.of(instance("a", "muster-share=50 others"), instance("b", "muster-share=50 version"));
    failThrice(whole.get(0));
    assertThat(ejections).isEqualTo(1);
    assertThat(heard.calls).isEmpty();
    assertThat(heard.ejections).isEmpty();
  }

  @Test
  void anInstanceIsAvoidedUntilItWorksOrLeavesOrOneMoreEjectionCouldHaveEnded() {
    relist(Stream.of("a", "b", "c", "d", "e", "f").map(id -> ofShop(id)).toArray(ServiceInstance[]::new));
    whole.subList(0, 3).forEach(this::failThrice);
    Supplier<Stream<String>> avoided =
        () -> heard.ejections.keySet().stream().filter(name -> heard.ejections.get(name).getAsBoolean());
    now += 12_000_000_000L;
    assertThat(avoided.get()).containsExactlyInAnyOrder("a of shop", "b of shop", "c of shop");
    call(request(), whole.get(1), 1, 200);
    relist(whole.stream().skip(1).toArray(ServiceInstance[]::new));
    assertThat(avoided.get()).containsExactly("c of shop");
    now += 9_000_000_000L;
    assertThat(avoided.get()).isEmpty();
  }

  @Test
  void listsThatChangeInPlaceAreReadAgain() {
    whole = new ArrayList<>(List.of(A));
    picks(1);
    whole.set(0, B);
    assertThat(picks(5)).containsOnlyKeys("b");
  }

  @Test
  void stickySessionsKeepAnInstanceThatIsEjectedOrHasNoWeight() {
    whole = List.of(A, B, instance("idle", "weight=0"));
    failThrice(A);
    assertThat(picks(20)).containsOnlyKeys("b");
    for (ServiceInstance own : whole) {
      filtered = List.of(own);
      assertThat(choose(request())).isSameAs(own);
    }
  }

  @Test
  void eachFilteredListHasItsOwnTurns() {
    List<List<ServiceInstance>> lists = List.of(List.of(A, B), List.of(B, C));
    int[] number = {0};
    assertThat(picks(400, () -> {
      filtered = lists.get(number[0]++ % 2);
      return request();
    })).isEqualTo(Map.of("a", 100, "b", 200, "c", 100));
  }

  @Test
  void onlyTheSelectionsThatWereUsedLastAreKept() {
    Roster roster =
        new Roster("orders", new Balancer(Settings.of(), () -> 0, () -> 0, (key, length) -> {}, heard), () -> 0);
    Selection unused = roster.offer(List.of(A, B)).selection();
    Selection used = roster.offer(List.of(A, C)).selection();
    for (int number = 0; number < Roster.SELECTIONS_MAX; number++) {
      roster.offer(List.of(A, instance("other-" + number)));
      assertThat(roster.offer(List.of(C, A)).selection()).isSameAs(used);
    }
    assertThat(roster.offer(List.of(A, B)).selection()).isNotSameAs(unused);
  }

  @Test
  void repeatedInstancesCountOnce() {
    ServiceInstance heavy = instance("heavy", "weight=300");
    whole = List.of(heavy, heavy, heavy, A);
    assertThat(picks(400).get("a")).isBetween(95, 105);
  }

  @Test
  void theSupplierLearnsOfTheChoice() {
    supplier = new SameInstancePreferenceServiceInstanceListSupplier(new Lists());
    assertThat(picks(20)).hasSize(1);
  }

  @Test
  void reportsWithoutAnIdCountForTheInstanceAtThatAddress() {
    failThrice(new DefaultServiceInstance(null, "orders", "a", 80, false));
    assertThat(picks(20)).containsOnlyKeys("b", "c");
  }

  @Test
  void instancesThatShareAnIdShareCallsAndKeys() {
    balancer = balancer(HASHING);
    whole = Stream.of("h1", "h2")
        .<ServiceInstance>map(host -> new DefaultServiceInstance("orders-80", "orders", host, 80, false)).toList();
    assertThat(picks(20)).isEqualTo(Map.of("h1", 10, "h2", 10));
    int[] number = {0};
    assertThat(picks(400, () -> request("X-User", "user-" + number[0]++)).get("h1")).isBetween(160, 240);
  }

  @Test
  void theWeightsAndClustersOfNacosCount() {
    balancer = balancer("zone=near");
    whole = List.of(instance("a", "nacos.weight=0.5", "weight=9000", "nacos.cluster=near"),
        instance("b", "nacos.weight=1.5", "nacos.cluster=near"), instance("c", "nacos.weight=1.0", "nacos.cluster=far"),
        instance("d", "nacos.weight=0.0", "nacos.cluster=near"));
    Map<String, Integer> counts = picks(400);
    assertThat(counts).containsOnlyKeys("a", "b");
    assertThat(counts.get("a")).isBetween(95, 105);
  }

  @Test
  void newInstancesWarmUpButNotThoseThatFiltersHid() {
    balancer = balancer("warm-up=100s");
    whole = List.of(A, B);
    filtered = List.of(A);
    picks(1);
    filtered = null;
    assertThat(picks(20)).isEqualTo(Map.of("a", 10, "b", 10));
    whole = List.of(A, B, C);
    assertThat(picks(420).get("c")).isBetween(15, 25);
  }

  /** The owners are those of client/testdata/calls.json. */
  @Test
  void retriesSendKeysWhereAnEjectionWould() {
    balancer = balancer(HASHING);
    ServiceInstance owner = instance("d");
    whole = List.of(A, B, C, owner);
    assertThat(choose(request("X-User", "user-0"))).isSameAs(owner);
    assertThat(choose(request(owner, Map.of(), "X-User", "user-0"))).isSameAs(B);
    assertThat(choose(request(owner, Map.of(), "X-User", "user-1"))).isSameAs(A);
  }

  @Test
  void theRetryOfGatewaysAvoidsTheInstanceThatFailedUnlessItIsAlone() {
    Map<String, Object> attributes = new HashMap<>();
    picks(1);
    respond(request(null, attributes), A, 1, 500);
    assertThat(picks(100, () -> request(null, attributes))).containsOnlyKeys("b", "c");
    filtered = List.of(A);
    assertThat(choose(request(null, attributes))).isSameAs(A);
  }

  @Test
  void overdueCancellationsEject() {
    picks(1);
    respond(request(), B, 10, 200);
    for (int number = 0; number < 3; number++) {
      Disposable call = send(request(), A, attempt -> Mono.never()).subscribe();
      now += 100_000_000;
      call.dispose();
    }
    assertThat(ejections).isEqualTo(1);
  }

  @Test
  void springsReportDoesNotCountAgainAfterThatOfAnAdapter() {
    picks(1);
    respond(request(), A, 1, 500);
    respond(request(), A, 1, 500);
    assertThat(ejections).isZero();
    respond(request(), A, 1, 500);
    assertThat(ejections).isEqualTo(1);
  }

  @Test
  void pickDoesNotReadTheListWhileItIsTheSame() {
    int[] reads = {0};
    List<ServiceInstance> many = IntStream.range(0, 1000).mapToObj(number -> instance("i" + number)).toList();
    whole = new AbstractList<>() {
      @Override
      public ServiceInstance get(int at) {
        reads[0]++;
        return many.get(at);
      }

      @Override
      public int size() {
        return many.size();
      }
    };
    picks(2);
    reads[0] = 0;
    assertThat(picks(100)).hasSize(100);
    assertThat(reads[0]).isEqualTo(100);
  }
}

package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static muster.spring.Events.change;
import static muster.spring.Events.instance;
import static muster.spring.Events.list;
import static muster.spring.Events.synced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.netflix.appinfo.InstanceInfo;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import muster.spring.InstanceLists.Doubt;
import org.junit.jupiter.api.Test;

/** What events do to the lists. The tests read them from text, and move the clock themselves. */
class InstanceListsTest {
  private static final String COMPLETE = synced(true, false, "1");
  private static final String LOST_DATA = synced(true, true, "1");
  private static final String MORE = synced(false, false, "1");

  private InstanceLists lists = new InstanceLists(true, () -> {});
  private long nowS;

  private static EventReader reader(String text, int bytesMax) {
    return new EventReader(new ByteArrayInputStream(text.getBytes(UTF_8)), bytesMax);
  }

  private boolean apply(String text) throws IOException {
    return apply(text, Scope.ALL, Doubt.NONE);
  }

  private boolean apply(String text, Scope scope, Doubt doubt) throws IOException {
    return lists.apply(reader(text, 10_000).next(), scope, doubt, TimeUnit.SECONDS.toNanos(nowS));
  }

  private void restore(boolean isOutdated, String service, String... ids) {
    lists.restore(Events.infos(service, ids), isOutdated, TimeUnit.SECONDS.toNanos(nowS));
  }

  private boolean poll(boolean doubtful, long batchesBefore, String service, String... ids) {
    return lists.applyPoll(Scope.NONE.with(service), Events.infos(service, ids), doubtful, batchesBefore,
        TimeUnit.SECONDS.toNanos(nowS));
  }

  private List<String> ids(String vip) {
    return Events.ids(lists.instances(vip));
  }

  @Test
  void newSharesAloneReplaceTheInstanceAndEmptyTheCaches() throws IOException {
    AtomicBoolean emptied = new AtomicBoolean();
    lists = new InstanceLists(true, () -> emptied.set(true));
    apply(list("orders", "a") + COMPLETE);
    emptied.set(false);
    String shared = instance("orders", "a", "orders", "UP")
        .replaceFirst("}$", ", \"metadata\": {\"weight\": \"58\", \"muster-share\": \"5 version\"}}");
    apply(change("orders", "a", shared) + MORE);
    assertThat(lists.instances("orders").get(0).getMetadata()).containsEntry("weight", "58")
        .containsEntry("muster-share", "5 version");
    assertThat(emptied).isTrue();
  }

  @Test
  void instancesAreFoundByEachVipAddressInAnyCase() throws IOException {
    apply(list("orders", "c", "a") + change("new", "b", instance("new", "b", "Shop,Orders,shop", "UP")) + COMPLETE);
    assertThat(ids("oRders")).containsExactlyInAnyOrder("b", "a", "c");
    assertThat(ids("shop")).containsExactly("b");
    assertThat(ids("new")).isEmpty();
    apply(change("new", "b", instance("new", "b", "other", "UP")) + MORE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "c");
    assertThat(ids("shop")).isEmpty();
  }

  @Test
  void eachProgramHasItsOwnOrderWhichLastsUntilEurekaFetches() throws IOException {
    String all = list("orders", "a b c d e f g h i j k l m n o p q r s t".split(" ")) + COMPLETE;
    apply(all);
    List<String> first = ids("orders");
    apply(all);
    apply(change("orders", first.get(0), "null") + MORE);
    assertThat(ids("orders")).isEqualTo(first.subList(1, 20));
    lists.shuffle();
    assertThat(ids("orders")).isNotEqualTo(first.subList(1, 20)).hasSameElementsAs(first.subList(1, 20));
    lists = new InstanceLists(true, () -> {});
    apply(all);
    assertThat(ids("orders")).isNotEqualTo(first).hasSameElementsAs(first);
  }

  @Test
  void everyChangeOfAnyListIsReported() throws IOException {
    List<Integer> sizes = new ArrayList<>();
    lists = new InstanceLists(true, () -> sizes.add(ids("orders").size()));
    apply(list("orders", "a", "b") + COMPLETE);
    apply(MORE);
    apply(change("orders", "b", "null") + MORE);
    assertThat(sizes).containsExactly(2, 1);
  }

  @Test
  void changesGoOnAfterTheBalancersCacheHasThrown() throws IOException {
    AtomicBoolean isBroken = new AtomicBoolean();
    lists = new InstanceLists(true, () -> {
      if (isBroken.getAndSet(false)) {
        throw new IllegalStateException("the cache is broken");
      }
    });
    apply(list("orders", "a") + list("shop", "s") + COMPLETE);
    isBroken.set(true);
    assertThatThrownBy(() -> apply(change("shop", "s", "null") + MORE)).hasMessage("the cache is broken");
    apply(list("orders", "b") + COMPLETE);
    assertThat(ids("orders")).containsExactly("b");
  }

  @Test
  void onlyInstancesThatAreUpAreListedUnlessTheProgramWantsAll() throws IOException {
    String events = change("orders", "a", instance("orders", "a", "orders", "DOWN")) + COMPLETE;
    apply(events);
    assertThat(ids("orders")).isEmpty();
    assertThat(lists.services()).isEmpty();
    lists = new InstanceLists(false, () -> {});
    apply(events);
    assertThat(ids("orders")).containsExactly("a");
  }

  @Test
  void instancesOfNacosWithoutWeightAreListedOnlyWhileNoOtherIsUp() throws IOException {
    String idle = instance("orders", "idle", "orders", "UP").replace("\"port\"",
        "\"metadata\": {\"nacos-name\": \"orders\", \"nacos-weight\": \"0.0\"}, \"port\"");
    apply(list("orders", "a") + change("orders", "idle", idle) + COMPLETE);
    assertThat(ids("orders")).containsExactly("a");
    apply(change("orders", "a", "null") + MORE);
    assertThat(ids("orders")).containsExactly("idle");
    assertThat(lists.instances("orders").get(0).getMetadata()).containsKey("nacos-name");
    apply(change("orders", "b", instance("orders", "b", "orders", "UP")) + MORE);
    assertThat(ids("orders")).containsExactly("b");
    String marked = idle.replace("\"port\"", "\"metadata_overrides\": {\"weight\": {}}, \"port\"");
    apply(change("orders", "idle", marked) + MORE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("b", "idle");
  }

  private static String withFields(String id, String fields) {
    return change("orders", id, instance("orders", id, "orders", "UP").replace("\"port\"", fields + ", \"port\""));
  }

  @Test
  void theWeightZeroIsReadAsInTheSharedCases() throws IOException {
    apply(list("orders", "a") + COMPLETE);
    for (JsonNode one : Follower.JSON.readTree(new File("../testdata/weights.json")).required("cases")) {
      apply(withFields("b", "\"metadata\": " + one.required("metadata")) + MORE);
      assertThat(ids("orders").contains("b")).as(one.toString()).isEqualTo(one.required("weight").asInt() > 0);
    }
  }

  @Test
  void allAreListedWhileNoneHasWeight() throws IOException {
    String zero = "\"metadata\": {\"weight\": \"0\"}";
    apply(list("orders", "a") + withFields("b", zero) + COMPLETE);
    assertThat(ids("orders")).containsExactly("a");
    apply(withFields("a", zero + ", \"metadata_overrides\": {\"weight\": {\"value\": \"0\"}}") + MORE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void onlyTheRegisteredWeightOfNacosCountsBesideTheProgramsOwn() throws IOException {
    String patched = "\"metadata\": {\"weight\": \"5\", \"nacos-weight\": \"%s\"}, "
        + "\"metadata_overrides\": {\"nacos-weight\": {\"registered\": \"%s\"}}";
    apply(list("orders", "a") + withFields("b", patched.formatted("0.0", "1.0"))
        + withFields("c", patched.formatted("1.0", "0.0")) + COMPLETE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void onlyTheFirstAndTheLastInstanceAreAnnounced() throws IOException {
    assertThat(apply(list("orders", "a") + COMPLETE)).isTrue();
    assertThat(apply(list("orders", "b") + MORE)).isFalse();
    assertThat(apply(change("orders", "b", "null") + MORE)).isTrue();
    assertThat(apply(change("unknown", "b", "null") + MORE)).isFalse();
  }

  @Test
  void completeListsOfAnUpToDateNodeReplaceEverything() throws IOException {
    apply(list("orders", "a", "b", "c") + list("shop", "s") + COMPLETE);
    apply(list("orders", "a") + COMPLETE);
    assertThat(ids("orders")).containsExactly("a");
    assertThat(lists.services()).containsExactly("orders");
  }

  @Test
  void instancesThatTheNodeHasLostStayUntilTheirLeasesEnd() throws IOException {
    apply(list("orders", "a", "b", "c") + COMPLETE);
    apply(LOST_DATA);
    nowS = 89;
    apply(list("orders", "a") + COMPLETE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b", "c");
    apply(change("orders", "b", "null") + MORE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "c");
    nowS = 90;
    apply(MORE);
    assertThat(ids("orders")).containsExactly("a");
  }

  @Test
  void instancesStayAlsoIfMostHaveRegisteredAgain() throws IOException {
    apply(list("orders", "a", "b") + list("shop", "s", "t", "u") + COMPLETE);
    apply(list("orders", "a") + list("shop", "s", "t") + LOST_DATA);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b");
    assertThat(ids("shop")).containsExactlyInAnyOrder("s", "t", "u");
  }

  @Test
  void listsFromDiskGiveWayOnlyToTheStreamOfTheirAddress() throws IOException {
    restore(false, "orders", "a", "b");
    apply(list("shop", "s") + COMPLETE, Scope.NONE.with("shop"), Doubt.NONE);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b");
    apply(list("shop", "s") + COMPLETE, Scope.NONE.with("shop").with("orders"), Doubt.NONE);
    assertThat(ids("orders")).isEmpty();
  }

  @Test
  void listsFromDiskStayForTheirLeasesWhileTheClusterRefills() throws IOException {
    restore(false, "orders", "a", "b");
    apply(list("orders", "a") + COMPLETE, Scope.ALL, Doubt.FROM_DISK_OR_POLL);
    restore(false, "late", "l");
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b");
    apply(COMPLETE, Scope.ALL, Doubt.FROM_DISK_OR_POLL);
    assertThat(lists.services()).containsExactlyInAnyOrder("orders", "late");
    assertThat(ids("orders")).as("this cluster has listed a, and so knows that it is gone").containsExactly("b");
    nowS = 90;
    apply(MORE);
    assertThat(lists.services()).isEmpty();
  }

  @Test
  void filesThatAreReadLateBringNothingBack() throws IOException {
    apply(list("orders", "a") + COMPLETE);
    restore(false, "orders", "gone");
    assertThat(ids("orders")).containsExactly("a");
  }

  @Test
  void outdatedListsGiveWayToAnyThatIsNotEmpty() throws IOException {
    restore(true, "orders", "a", "b");
    apply(COMPLETE, Scope.ALL, Doubt.FROM_DISK_OR_POLL);
    assertThat(ids("orders")).containsExactlyInAnyOrder("a", "b");
    apply(change("orders", "c", instance("orders", "c", "orders", "UP")) + MORE, Scope.ALL, Doubt.FROM_DISK_OR_POLL);
    assertThat(ids("orders")).containsExactly("c");
  }

  @Test
  void pollsReplaceOnlyTheirAddressesAndDoubtfulOnesPreserve() throws IOException {
    apply(list("orders", "a", "b") + list("shop", "s") + COMPLETE);
    poll(false, 1, "orders", "b", "c");
    assertThat(ids("orders")).containsExactlyInAnyOrder("b", "c");
    poll(true, 1, "orders");
    nowS = 89;
    poll(false, 1, "orders", "c");
    assertThat(ids("orders")).containsExactlyInAnyOrder("b", "c");
    nowS = 90;
    poll(false, 1, "orders", "c");
    assertThat(ids("orders")).containsExactly("c");
    assertThat(ids("shop")).containsExactly("s");
  }

  @Test
  void pollsSayNothingOfInstancesThatHaveTheirAddressOnlyAsTheSecureOne() {
    List<InstanceInfo> canary = List.of(Events.info(instance("canary", "c", "canary", "UP")
        .replace("\"port\"", "\"secure_vip_address\": \"orders\", \"port\"")));
    poll(false, 0, "orders", "a");
    lists.restore(canary, false, 0);
    assertThat(ids("canary")).containsExactly("c");
    lists.applyPoll(Scope.NONE.with("canary"), canary, false, 0, 0);
    poll(false, 0, "orders", "a");
    assertThat(ids("canary")).containsExactly("c");
    poll(false, 0, "canary");
    assertThat(ids("canary")).isEmpty();
  }

  @Test
  void pollsRemoveWhatOnlyItsSecureAddressHasBrought() throws IOException {
    String canary = instance("canary", "c", "canary", "UP")
        .replace("\"port\"", "\"secure_vip_address\": \"orders\", \"port\"");
    apply(change("canary", "c", canary) + COMPLETE, Scope.NONE.with("orders"), Doubt.NONE);
    poll(false, 1, "orders", "a");
    assertThat(lists.services()).containsExactly("orders");
  }

  @Test
  void pollsThatTheStreamHasOvertakenChangeNothing() throws IOException {
    long before = lists.batches();
    apply(list("orders", "new") + COMPLETE);
    assertThat(poll(false, before, "orders", "old")).isFalse();
    assertThat(ids("orders")).containsExactly("new");
  }

  @Test
  void commentsUnknownEventsAndCarriageReturnsChangeNothing() throws IOException {
    apply((": hello\n\nevent: later\ndata: ?\n\n" + list("größe", "ä") + COMPLETE).replace("\n", "\r\n"));
    assertThat(ids("GRÖSSE")).containsExactly("ä");
  }

  @Test
  void eventsWithoutAnIdAndBatchesAboveTheLimitAreErrors() throws IOException {
    assertThatThrownBy(() -> apply(list("orders", "a"))).hasMessageContaining("before the event synced");
    EventReader events = reader(COMPLETE + COMPLETE + list("orders", "a") + COMPLETE, COMPLETE.length());
    events.next();
    events.next();
    assertThatThrownBy(events::next).hasMessageContaining("more than " + COMPLETE.length() + " bytes");
  }
}

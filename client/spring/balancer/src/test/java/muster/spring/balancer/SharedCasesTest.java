package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Goal: the balancer follows the contract. Method: it plays each case of client/testdata that is about balancing. */
class SharedCasesTest {
  /** Spring's calls do not ask for a kind of port, so "all fail" is judged over the whole service. */
  private static final String JUDGED_BY_PORT =
      "if all with a secure port are ejected, they are used again, although others have a port";
  /** The balancer lacks the policy adaptive. Its own case is skipped, and so are its picks in other cases. */
  private static final String OF_ADAPTIVE = "adaptive picks by weight and points";
  private static final Choice AUTOMATIC = Choice.of(Policy.AUTOMATIC);

  private static List<DynamicTest> cases(String name, Consumer<JsonNode> check) throws IOException {
    JsonNode file = new ObjectMapper().readTree(new File("../../testdata/" + name + ".json"));
    List<DynamicTest> tests = new ArrayList<>();
    for (JsonNode one : file.get("cases")) {
      if (file.has("random")) {
        ((ObjectNode) one).putIfAbsent("random", file.get("random"));
      }
      String title = one.path("name").asText(one.toString());
      if (!title.equals(OF_ADAPTIVE)) {
        tests.add(DynamicTest.dynamicTest(title, () -> check.accept(one)));
      }
    }
    assertThat(tests).isNotEmpty();
    return tests;
  }

  private static boolean isAdaptive(JsonNode step) {
    return step.path("policy").asText().equals("adaptive");
  }

  private static void repeat(JsonNode step, String field, Runnable action) {
    for (int done = 0; step.has(field) && done < step.path("times").asInt(1); done++) {
      action.run();
    }
  }

  @TestFactory
  List<DynamicTest> weights() throws IOException {
    return cases("weights",
        one -> assertThat(CasePlayer.read(one.get("metadata")).weight()).isEqualTo(one.get("weight").asInt()));
  }

  @TestFactory
  List<DynamicTest> splits() throws IOException {
    return cases("splits", one -> {
      switch (one.path("like").asText()) {
        case "balancer" -> playBalancer(one);
        case "shares" -> playShares(one);
        default -> checkShare(CasePlayer.read(one.get("metadata")).share(), one.get("share"));
      }
    });
  }

  private static void checkShare(Share share, JsonNode expected) {
    Map<String, Object> found = share == null ? null
        : Map.of("hundredths", share.hundredths(), "group", share.group(), "guarded", share.isGuarded());
    assertThat(found).isEqualTo(new ObjectMapper().convertValue(expected, Map.class));
  }

  @TestFactory
  List<DynamicTest> consistentHash() throws IOException {
    return cases("consistent_hash", one -> {
      if (one.has("slot")) {
        assertThat(Owners.slotOf(one.get("key").asText())).isEqualTo(one.get("slot").asInt());
      } else if (one.has("distance")) {
        assertThat(Owners.distance((int) one.get("value").asLong())).isEqualTo(one.get("distance").asLong());
      } else {
        CasePlayer player = new CasePlayer(one, null);
        one.get("keys").properties().forEach(entry ->
            assertThat(player.pick(Choice.ofKey(entry.getKey()), false)).isEqualTo(entry.getValue().asText()));
      }
    });
  }

  @TestFactory
  List<DynamicTest> balancer() throws IOException {
    return cases("balancer", SharedCasesTest::playBalancer);
  }

  private static void playBalancer(JsonNode one) {
    CasePlayer player = new CasePlayer(one, null);
    for (JsonNode step : one.get("steps")) {
      player.prepare(step);
      repeat(step, "report", () -> player.balancer.report(player.key(step.get("report").asText()),
          step.get("success").asBoolean() ? Outcome.SUCCESS : Outcome.NETWORK_ERROR));
      Choice choice = CasePlayer.choice(step, "round_robin", null);
      boolean secure = step.path("secure").asBoolean();
      step.path("pick").forEach(id -> assertThat(player.pick(choice, secure)).as("%s", step).isEqualTo(id.asText()));
      if (step.has("pick_error")) {
        assertThat(player.pick(choice, secure)).isNull();
      }
      if (one.get("name").asText().equals(JUDGED_BY_PORT) && step.has("ejected") && step.get("ejected").isEmpty()) {
        assertThat(player.ejected()).containsExactly("s1", "s2");
      } else {
        player.checkEjected(step);
      }
    }
  }

  @TestFactory
  List<DynamicTest> calls() throws IOException {
    return cases("calls", one -> {
      CasePlayer player = new CasePlayer(one, null);
      List<Call> open = new ArrayList<>();
      for (JsonNode step : one.get("steps")) {
        player.prepare(step);
        if (step.has("call") && isAdaptive(step)) {
          open.add(player.balancer.begin(player.key(step.get("call").asText()), AUTOMATIC));
        } else if (step.has("call")) {
          Call call = player.call(CasePlayer.choice(step, "automatic", null));
          assertThat(call.target.key().id()).as("%s", step).isEqualTo(step.get("call").asText());
          open.add(call);
        }
        if (step.has("end")) {
          Call oldest = open.stream().filter(call -> call.target.key().id().equals(step.get("end").asText()))
              .findFirst().orElseThrow();
          open.remove(oldest);
          Outcome outcome = CasePlayer.outcome(step.get("outcome"));
          player.balancer.end(oldest, outcome);
          for (int more = 0; more < step.path("times").asInt(); more++) {
            player.balancer.end(player.balancer.begin(oldest.target.key(), AUTOMATIC), outcome);
          }
        }
        step.path("in_flight").properties().forEach(entry -> assertThat(player.target(entry.getKey()).traffic.inFlight)
            .as("%s", step).isEqualTo(entry.getValue().asInt()));
        step.path("points").properties().forEach(entry ->
            assertThat(player.target(entry.getKey()).points).as("%s", step).isEqualTo(entry.getValue().asInt()));
        player.checkEjected(step);
      }
    });
  }

  @TestFactory
  List<DynamicTest> automatic() throws IOException {
    return cases("automatic", one -> {
      CasePlayer player = new CasePlayer(one, null, "eject-after=1000");
      for (JsonNode step : one.get("steps")) {
        player.prepare(step);
        repeat(step, "call", () -> makeCall(player, step));
        repeat(step, "report", () ->
            player.balancer.report(player.key(step.get("report").asText()), CasePlayer.outcome(step.get("outcome"))));
        for (int turn = 0; turn < step.path("turns").asInt(); turn++) {
          player.pick(AUTOMATIC, false);
        }
        InstanceState first = player.target("a");
        Evidence known = new Evidence(player.balancer.service, player.now);
        double harm = known.harm(first, player.target("b"));
        assertThat(known.isSuspect(first.traffic) || harm <= 0).as("%s", step).isTrue();
        Map.of("harm", harm, "difference", known.difference(first, player.target("b")), "points", (double) first.points,
                "leaving_share", known.leavingShare(first, player.target("b")))
            .forEach((name, value) -> {
              if (step.has(name)) {
                assertThat(value).as("%s", step).isCloseTo(step.get(name).asDouble(), within(0.03));
              }
            });
      }
    });
  }

  private static void makeCall(CasePlayer player, JsonNode step) {
    Call call = player.balancer.begin(player.key(step.get("call").asText()), AUTOMATIC);
    player.advance(step.path("ms").asLong());
    if (step.has("status")) {
      player.balancer.responded(call, step.get("status").asInt());
    }
    player.advance(step.path("stream_ms").asLong());
    if (step.has("outcome")) {
      player.balancer.end(call, CasePlayer.outcome(step.get("outcome")));
    }
  }

  @TestFactory
  List<DynamicTest> shares() throws IOException {
    return cases("shares", SharedCasesTest::playShares);
  }

  private static void playShares(JsonNode one) {
    CasePlayer player = new CasePlayer(one, new Random(1));
    for (JsonNode step : one.get("steps")) {
      player.prepare(step);
      if (isAdaptive(step)) {
        continue;
      }
      Map<String, Integer> counts = shareCalls(player, step);
      step.path("shares").properties().forEach(entry ->
          assertThat(100.0 * counts.getOrDefault(entry.getKey(), 0) / step.get("calls").asInt()).as("%s", step)
              .isBetween(entry.getValue().get(0).asDouble(), entry.getValue().get(1).asDouble()));
      player.checkEjected(step);
    }
  }

  /** Makes the calls of a step, and returns how many each instance has got. */
  private static Map<String, Integer> shareCalls(CasePlayer player, JsonNode step) {
    Map<String, Integer> counts = new HashMap<>();
    Deque<Call> open = new ArrayDeque<>();
    for (int number = 0; number < step.path("calls").asInt(); number++) {
      Call call = player.call(CasePlayer.choice(step, "automatic", "key-" + number));
      counts.merge(call.target.key().id(), 1, Integer::sum);
      JsonNode outcome = step.path("outcomes").get(call.target.key().id());
      if (outcome != null && (number + 1) % step.path("every").asInt(1) == 0) {
        end(player, step, call, CasePlayer.outcome(outcome));
      } else {
        open.add(call);
        if (open.size() >= step.path("in_flight").asInt()) {
          end(player, step, open.remove(), Outcome.SUCCESS);
        }
      }
    }
    open.forEach(call -> end(player, step, call, Outcome.SUCCESS));
    return counts;
  }

  private static void end(CasePlayer player, JsonNode step, Call call, Outcome outcome) {
    player.advance(step.path("ms").path(call.target.key().id()).asLong(10));
    if (outcome != Outcome.SUCCESS && step.has("status")) {
      player.balancer.responded(call, step.get("status").asInt());
    }
    player.balancer.end(call, outcome);
  }
}

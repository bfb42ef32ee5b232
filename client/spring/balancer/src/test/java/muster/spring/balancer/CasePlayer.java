package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;
import org.springframework.cloud.client.DefaultServiceInstance;

/** A balancer with a manual clock, and the fields that the steps of several files in client/testdata have. */
final class CasePlayer {
  final Balancer balancer;
  long now;
  private double fixedRandom;
  private final Map<String, Endpoint> listed = new TreeMap<>();
  /** In Spring, an instance has one port. So a secure call stands for one whose list a filter has shortened. */
  private final Map<Boolean, Selection> bySecurity = new HashMap<>();

  /** Without a generator, each random number is that of the case. */
  CasePlayer(JsonNode one, Random generator, String... moreSettings) {
    List<String> settings = new ArrayList<>(List.of(moreSettings));
    one.path("settings").properties().forEach(entry ->
        settings.add(entry.getKey().replace("_ms", "").replace('_', '-') + "=" + entry.getValue().asText()
            + (entry.getKey().endsWith("_ms") ? "ms" : "")));
    DoubleSupplier random = generator == null ? () -> fixedRandom : generator::nextDouble;
    balancer = new Balancer(Settings.of(settings.toArray(String[]::new)), () -> now, random, (key, length) -> {},
        CallListener.NONE);
    prepare(one);
  }

  static Outcome outcome(JsonNode name) {
    return Outcome.valueOf(name.asText().toUpperCase(Locale.ROOT));
  }

  static Choice choice(JsonNode step, String usualPolicy, String usualKey) {
    Policy policy = Policy.valueOf(step.path("policy").asText(usualPolicy).toUpperCase(Locale.ROOT));
    return policy == Policy.CONSISTENT_HASH ? Choice.ofKey(step.path("key").asText(usualKey)) : Choice.of(policy);
  }

  /** An instance that has this metadata. */
  static Endpoint read(JsonNode metadata) {
    Map<String, String> texts = new HashMap<>();
    metadata.properties().forEach(entry -> texts.put(entry.getKey(), entry.getValue().asText()));
    return Endpoints.read(new DefaultServiceInstance("a", "s", "h", 80, false, texts));
  }

  static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(one -> texts.add(one.asText()));
    return texts;
  }

  void prepare(JsonNode step) {
    if (step.has("random")) {
      fixedRandom = step.get("random").asDouble();
    }
    if (step.has("instances")) {
      list(step.get("instances"));
    }
    advance(step.path("advance_ms").asLong());
  }

  void advance(long millis) {
    now += millis * 1_000_000;
  }

  InstanceKey key(String id) {
    return listed.containsKey(id) ? listed.get(id).key() : new InstanceKey(id, "10.0.0.1", 80);
  }

  InstanceState target(String id) {
    return balancer.target(key(id));
  }

  /** Returns an id, or null. */
  String pick(Choice choice, boolean secure) {
    InstanceKey picked = balancer.pick(bySecurity.get(secure), choice, null);
    return picked == null ? null : picked.id();
  }

  Call call(Choice choice) {
    return balancer.begin(key(pick(choice, false)), choice);
  }

  List<String> ejected() {
    return listed.keySet().stream().filter(id -> target(id).isEjected(now)).toList();
  }

  void checkEjected(JsonNode step) {
    if (step.has("ejected")) {
      assertThat(ejected()).as("%s", step).isEqualTo(texts(step.get("ejected")));
    }
  }

  /** Like Spring's discovery clients, it leaves out what cannot be called. */
  private void list(JsonNode instances) {
    listed.clear();
    instances.properties().forEach(entry -> {
      JsonNode fields = entry.getValue();
      boolean hasPort = !fields.path("port").isNull() || fields.has("secure_port");
      if (fields.path("status").asText("UP").equals("UP") && !fields.path("address").isNull() && hasPort) {
        InstanceKey key = new InstanceKey(entry.getKey(), "10.0.0.1", fields.path("port").asInt(80));
        Endpoint stated = read(fields.path("metadata"));
        int weight = fields.isNumber() ? fields.asInt() : fields.path("weight").asInt(stated.weight());
        listed.put(key.id(), new Endpoint(key, null, fields.path("incarnation").asLong(), weight,
            fields.path("zone").asText(), stated.share()));
      }
    });
    balancer.update(listed.values());
    for (boolean secure : List.of(false, true)) {
      Set<InstanceKey> keys = listed.keySet().stream()
          .filter(id -> secure ? instances.get(id).has("secure_port") : !instances.get(id).path("port").isNull())
          .map(this::key).collect(Collectors.toSet());
      bySecurity.put(secure, balancer.select(keys));
    }
  }
}

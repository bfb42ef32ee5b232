package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.netflix.appinfo.InstanceInfo;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** Reads the server-sent events of {@code /v1/watch}. Only an {@code id} makes the events before it count. */
final class EventReader {
  /** All instances of a service by id if {@code full}. Otherwise one of them, which is null if it was removed. */
  record Update(String service, boolean full, Map<String, InstanceInfo> instances, Set<String> weightless) {}

  /**
   * The events up to an id, or none for a sign of life. With {@code complete}, services without a full list are gone.
   */
  record Batch(List<Update> updates, boolean complete, boolean isolated, String id) {}

  /** The fields of an empty comment, which a node sends instead of an id while nothing changes. */
  private static final Map<String, String> SIGN_OF_LIFE = Map.of("", "");

  private final InputStream input;
  private final int bytesMax;
  private int bytes;
  private boolean synced;
  private boolean isolated;
  private String lastId;

  EventReader(InputStream input, int bytesMax) {
    this.input = new BufferedInputStream(input);
    this.bytesMax = bytesMax;
  }

  /** Waits for the next batch. Fails if the stream ends, or if the batch has more than {@code bytesMax}. */
  Batch next() throws IOException {
    List<Update> updates = new ArrayList<>();
    boolean complete = false;
    bytes = 0;
    while (true) {
      Map<String, String> event = readEvent();
      String kind = event.getOrDefault("event", "");
      String text = event.getOrDefault("data", "");
      if (kind.equals("service") || kind.equals("change")) {
        updates.add(update(Follower.JSON.readTree(text), kind.equals("service")));
      } else if (kind.equals("synced")) {
        JsonNode data = Follower.JSON.readTree(text);
        synced = true;
        complete |= data.path("complete").asBoolean();
        isolated = data.path("isolated").asBoolean();
      }
      if (synced && event.containsKey("id")) {
        lastId = event.get("id");
        return new Batch(updates, complete, isolated, lastId);
      }
      if (lastId != null && updates.isEmpty() && !complete && event.equals(SIGN_OF_LIFE)) {
        return new Batch(updates, false, isolated, lastId);
      }
    }
  }

  private static Update update(JsonNode data, boolean full) {
    Map<String, InstanceInfo> instances = new HashMap<>();
    Set<String> weightless = new HashSet<>();
    BiConsumer<String, JsonNode> add = (id, one) -> {
      instances.put(id, one.isNull() ? null : InstanceInfos.read(one));
      if (InstanceInfos.isWeightless(one)) {
        weightless.add(id);
      }
    };
    if (full) {
      data.required("instances").forEach(one -> add.accept(one.required("id").asText(), one));
    } else {
      add.accept(data.required("id").asText(), data.required("instance"));
    }
    return new Update(data.required("service").asText(), full, instances, weightless);
  }

  /** The fields of one event. muster sends its data as one line. */
  private Map<String, String> readEvent() throws IOException {
    Map<String, String> fields = new HashMap<>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      String[] parts = line.split(":", 2);
      fields.put(parts[0], parts.length == 2 ? parts[1].strip() : "");
    }
    return fields;
  }

  private String readLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (true) {
      int next = input.read();
      if (next < 0) {
        throw new EOFException(synced ? "the stream has ended" : "the response has ended before the event synced");
      }
      if (++bytes > bytesMax) {
        throw new IOException("a batch of events has more than " + bytesMax + " bytes");
      }
      if (next == '\n') {
        return line.toString(UTF_8).stripTrailing();
      }
      line.write(next);
    }
  }
}

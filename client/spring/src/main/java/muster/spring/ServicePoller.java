package muster.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import muster.spring.Nodes.Node;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.core5.http.ClassicHttpResponse;

/** Long-polls the names of the services. A status does not end a poll, so all count, also if nothing is UP. */
final class ServicePoller extends Follower {
  /** Limits the requests while services come and go, and behind a proxy that drops the tag. */
  private static final long GAP_MS = 250;

  private final Runnable changed;
  private volatile List<String> names;
  private String etag;

  ServicePoller(Nodes nodes, Runnable changed) {
    super(nodes, "services");
    this.changed = changed;
  }

  /** Returns nothing if Eureka's list applies. */
  Optional<List<String>> names() {
    return Optional.ofNullable(names);
  }

  @Override
  void read(Node node) throws IOException, InterruptedException {
    HttpGet request = node.get(isMoving() ? "/v1/services" : "/v1/services?wait_ms=" + ALIVE_MS);
    if (etag != null) {
      request.setHeader("If-None-Match", etag);
    }
    ClassicHttpResponse response = open(request);
    if (response.getCode() == 200) {
      List<String> before = names;
      names = parse(body(response));
      etag = response.containsHeader("ETag") ? response.getFirstHeader("ETag").getValue() : null;
      if (!names.equals(before)) {
        changed.run();
      }
    }
    response.close();
    confirm(node);
    Thread.sleep(GAP_MS);
  }

  @Override
  void forget() {
    names = null;
    etag = null;
    changed.run();
  }

  private static List<String> parse(InputStream body) throws IOException {
    byte[] text = body.readNBytes(BYTES_MAX + 1);
    if (text.length > BYTES_MAX) {
      throw new IOException("the list of services has more than " + BYTES_MAX + " bytes");
    }
    List<String> found = new ArrayList<>();
    for (JsonNode service : JSON.readTree(text).required("services")) {
      found.add(service.required("name").asText());
    }
    return found;
  }
}

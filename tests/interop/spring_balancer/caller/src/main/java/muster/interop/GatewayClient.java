package muster.interop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpMethod;

/** Calls through the application's own gateway, which has the route /SERVICE for each of `caller.services`. */
public record GatewayClient(Environment environment, int timeoutMs) implements Client {
  public static String[] services(Environment environment) {
    return environment.getRequiredProperty("caller.services", String[].class);
  }

  public static boolean retries(Environment environment) {
    return environment.getRequiredProperty("spring.cloud.loadbalancer.retry.enabled", Boolean.class);
  }

  @Override
  public String call(String service, Map<String, String> headers) throws IOException {
    String url = "http://127.0.0.1:" + environment.getProperty("local.server.port") + "/" + service;
    HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    connection.setReadTimeout(timeoutMs);
    headers.forEach(connection::setRequestProperty);
    if (Client.method(headers) == HttpMethod.POST) {
      byte[] body = Objects.requireNonNullElse(Client.body(headers), "").getBytes(UTF_8);
      connection.setRequestProperty("Content-Type", "text/plain");
      connection.setDoOutput(true);
      connection.setFixedLengthStreamingMode(body.length);
      connection.getOutputStream().write(body);
    }
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }
}

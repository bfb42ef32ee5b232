package muster.interop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.util.Map;
import org.springframework.core.env.Environment;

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
    URLConnection connection = URI.create(url).toURL().openConnection();
    connection.setReadTimeout(timeoutMs);
    headers.forEach(connection::setRequestProperty);
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }
}

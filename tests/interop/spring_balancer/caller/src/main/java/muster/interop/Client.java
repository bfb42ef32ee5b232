package muster.interop;

import java.time.Duration;
import java.util.Map;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpMethod;

/** One of Spring's ways to call a service. The name of its bean is its name in the tests. */
public interface Client {
  /** Returns the body of the response, or throws. */
  String call(String service, Map<String, String> headers) throws Exception;

  /** The headers X-Post and X-Empty-Post make a request a POST. */
  static HttpMethod method(Map<String, String> headers) {
    return headers.containsKey("X-Post") || headers.containsKey("X-Empty-Post") ? HttpMethod.POST : HttpMethod.GET;
  }

  /** Null if the request has none. */
  static String body(Map<String, String> headers) {
    return headers.containsKey("X-Post") ? "an order" : null;
  }

  /** Null if the clients keep their defaults. */
  static Duration timeLimit(Environment environment) {
    String millis = environment.getProperty("caller.limit-ms");
    return millis == null ? null : Duration.ofMillis(Long.parseLong(millis));
  }
}

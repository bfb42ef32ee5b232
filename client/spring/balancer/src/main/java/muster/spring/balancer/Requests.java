package muster.spring.balancer;

import java.util.Map;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.RetryableRequestContext;

/** Reads the requests that Spring passes to a balancer. Any part of one can be missing, and is then null. */
final class Requests {
  private static final String FAILED_INSTANCE = Requests.class.getName() + ".failedInstance";

  private Requests() {}

  static String header(Request<?> request, String name) {
    RequestData data = dataOf(request);
    return data == null || data.getHeaders() == null ? null : data.getHeaders().getFirst(name);
  }

  static Object attribute(Request<?> request, String name) {
    Map<String, Object> attributes = attributesOf(request);
    return attributes == null ? null : attributes.get(name);
  }

  /** The instance of the last attempt, if this is a retry by Spring's load balancer. */
  static ServiceInstance previousInstance(Request<?> request) {
    return request != null && request.getContext() instanceof RetryableRequestContext context
        ? context.getPreviousServiceInstance() : null;
  }

  /** The gateways' filters for retries do not name the previous instance, but all attempts share the attributes. */
  static void noteFailedInstance(Request<?> request, InstanceKey key) {
    Map<String, Object> attributes = attributesOf(request);
    if (attributes != null) {
      try {
        attributes.put(FAILED_INSTANCE, key);
      } catch (UnsupportedOperationException expected) {
        // WebClient's attributes are read-only, but its retry names the instance.
      }
    }
  }

  static InstanceKey failedInstance(Request<?> request) {
    return attribute(request, FAILED_INSTANCE) instanceof InstanceKey key ? key : null;
  }

  private static Map<String, Object> attributesOf(Request<?> request) {
    RequestData data = dataOf(request);
    return data == null ? null : data.getAttributes();
  }

  private static RequestData dataOf(Request<?> request) {
    return request != null && request.getContext() instanceof RequestDataContext context
        ? context.getClientRequest() : null;
  }
}

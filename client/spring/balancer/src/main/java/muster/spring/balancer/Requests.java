package muster.spring.balancer;

import java.util.HashMap;
import java.util.Map;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.RetryableRequestContext;
import org.springframework.http.HttpMethod;

/** Reads the requests that Spring passes to a balancer. Any part of one can be missing, and is then null. */
final class Requests {
  private Requests() {}

  static boolean isSafe(Request<?> request) {
    RequestData data = dataOf(request);
    return data != null
        && (HttpMethod.GET.equals(data.getHttpMethod()) || HttpMethod.HEAD.equals(data.getHttpMethod()));
  }

  static String header(Request<?> request, String name) {
    RequestData data = dataOf(request);
    return data == null || data.getHeaders() == null ? null : data.getHeaders().getFirst(name);
  }

  /** Never null. */
  static Map<String, Object> attributes(Request<?> request) {
    RequestData data = dataOf(request);
    return data == null || data.getAttributes() == null ? new HashMap<>() : data.getAttributes();
  }

  /** The instance of the last attempt, if this is a retry by Spring's load balancer. */
  static ServiceInstance previousInstance(Request<?> request) {
    return request != null && request.getContext() instanceof RetryableRequestContext context
        ? context.getPreviousServiceInstance() : null;
  }

  /** The gateways' filters for retries do not name the previous instance, but all attempts share the attributes. */
  static InstanceKey failedInstance(Request<?> request) {
    return attributes(request).get(Handover.TAKEN) instanceof Attempts earlier && earlier.hasFailed()
        ? earlier.lastInstance() : null;
  }

  private static RequestData dataOf(Request<?> request) {
    return request != null && request.getContext() instanceof RequestDataContext context
        ? context.getClientRequest() : null;
  }
}

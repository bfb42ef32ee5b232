package muster.interop;

import java.util.Map;

/** One of Spring's ways to call a service. The name of its bean is its name in the tests. */
public interface Client {
  /** Returns the body of the response, or throws. */
  String call(String service, Map<String, String> headers) throws Exception;
}

import com.netflix.appinfo.ApplicationInfoManager;
import com.netflix.appinfo.InstanceInfo;
import com.netflix.appinfo.MyDataCenterInstanceConfig;
import com.netflix.appinfo.providers.EurekaConfigBasedInstanceInfoProvider;
import com.netflix.config.ConfigurationManager;
import com.netflix.discovery.DefaultEurekaClientConfig;
import com.netflix.discovery.DiscoveryClient;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.shared.transport.jersey3.Jersey3TransportClientFactories;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;

/** A caller with Netflix's Eureka client. It obeys only `sample`, which the README of the benchmark describes. */
public final class Caller {
  // Eureka's defaults, shortened like the lease: with 90 s, it fetches every 30 s, and has time limits of 5 and 8 s.
  private static final String FETCH_S = "3";
  private static final String TIME_LIMIT_S = "1";

  private static EurekaClient connect(String address, String nodes) {
    Properties properties = new Properties();
    properties.put("eureka.serviceUrl.default",
        Arrays.stream(nodes.split(",")).map(node -> "http://" + node + "/eureka/").collect(Collectors.joining(",")));
    properties.put("eureka.registration.enabled", "false");
    properties.put("eureka.client.refresh.interval", FETCH_S);
    properties.put("eureka.eurekaServer.connectTimeout", TIME_LIMIT_S);
    properties.put("eureka.eurekaServer.readTimeout", TIME_LIMIT_S);
    ConfigurationManager.loadProperties(properties);
    MyDataCenterInstanceConfig config = new MyDataCenterInstanceConfig() {
      @Override
      public String getHostName(boolean refresh) {
        return address;
      }
    };
    var own = new ApplicationInfoManager(config, new EurekaConfigBasedInstanceInfoProvider(config).get());
    return new DiscoveryClient(own, new DefaultEurekaClientConfig(), Jersey3TransportClientFactories.getInstance());
  }

  public static void main(String[] arguments) throws IOException {
    EurekaClient client = connect(arguments[0], arguments[1]);
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = lines.readLine()) != null; ) {
      long began = System.currentTimeMillis();
      // As Spring Cloud looks a service up.
      List<String> ids = client.getInstancesByVipAddress("orders", false).stream()
          .filter(one -> one.getStatus() == InstanceInfo.InstanceStatus.UP)
          .map(one -> '"' + one.getId() + '"').toList();
      System.out.println("{\"second\":" + line.split(" ")[1] + ",\"question\":\"eureka\",\"began_ms\":" + began
          + ",\"took_ms\":" + (System.currentTimeMillis() - began) + ",\"ids\":" + ids + "}");
    }
    System.exit(0);
  }
}

package muster.interop;

import com.sun.net.httpserver.HttpServer;
import io.smallrye.stork.Stork;
import io.smallrye.stork.api.Metadata;
import io.smallrye.stork.api.ServiceDefinition;
import io.smallrye.stork.api.ServiceInstance;
import io.smallrye.stork.impl.EurekaMetadataKey;
import io.smallrye.stork.integration.DefaultStorkInfrastructure;
import io.smallrye.stork.servicediscovery.eureka.EurekaConfiguration;
import io.smallrye.stork.serviceregistration.eureka.EurekaRegistrarConfiguration;
import io.smallrye.stork.serviceregistration.eureka.EurekaServiceRegistrar;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.util.Scanner;

public class Program {
  public static void main(String[] args) throws IOException {
    int port = Integer.parseInt(args[2]);
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    server.createContext("/", exchange -> {
      exchange.sendResponseHeaders(200, args[2].length());
      exchange.getResponseBody().write(args[2].getBytes());
      exchange.close();
    });
    server.start();

    String eurekaPort = String.valueOf(URI.create(args[0]).getPort());
    var registration = new EurekaRegistrarConfiguration().withEurekaHost("127.0.0.1").withEurekaPort(eurekaPort);
    // By default, all instances of a service have the same id.
    var id = Metadata.of(EurekaMetadataKey.class).with(EurekaMetadataKey.META_EUREKA_SERVICE_ID, args[1] + ":" + port);
    new EurekaServiceRegistrar(registration, args[1], new DefaultStorkInfrastructure())
        .registerServiceInstance(args[1], id, "127.0.0.1", port).await().indefinitely();
    var discovery = ServiceDefinition.of(
        new EurekaConfiguration().withEurekaHost("127.0.0.1").withEurekaPort(eurekaPort).withRefreshPeriod("5S"));
    Stork.initialize();
    var stork = Stork.getInstance();
    System.out.println("{\"id\": " + args[2] + ", \"can\": [\"find\", \"call\"]}");
    for (var in = new Scanner(System.in); in.hasNext(); ) {
      String command = in.next(), app = in.next();
      var service = stork.getServiceOptional(app).orElseGet(() -> stork.defineIfAbsent(app, discovery).getService(app));
      Object result = command.equals("find")
          ? service.getInstances().await().indefinitely().stream().map(ServiceInstance::getPort).toList()
          : call(service.selectInstance().await().indefinitely());
      System.out.println("{\"result\": " + result + "}");
    }
    System.exit(0);
  }

  static String call(ServiceInstance instance) throws IOException {
    try (var body = new URL("http", instance.getHost(), instance.getPort(), "/").openStream()) {
      return new String(body.readAllBytes());
    }
  }
}

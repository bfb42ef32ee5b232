package muster.interop;

import de.codecentric.boot.admin.server.config.EnableAdminServer;
import de.codecentric.boot.admin.server.services.InstanceRegistry;
import java.net.URI;
import java.util.Scanner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The caller is Spring Boot Admin. The instances that it watches are plain Spring applications. */
@SpringBootApplication
@EnableAdminServer
public class Program {
  public static void main(String[] args) {
    var context = SpringApplication.run(Program.class,
        "--eureka.client.service-url.defaultZone=" + args[0] + "/",
        "--eureka.instance.hostname=localhost",
        "--eureka.instance.ip-address=127.0.0.1",
        "--spring.application.name=" + args[1],
        "--server.address=127.0.0.1",
        "--server.port=" + args[2],
        "--spring.boot.admin.server.enabled=" + args[1].equals("caller"),
        "--spring.boot.admin.discovery.enabled=" + args[1].equals("caller"),
        // It would poll the ports of these instances, which do not belong to the test.
        "--spring.boot.admin.discovery.ignored-services=odd",
        "--logging.threshold.console=OFF",
        "--logging.file.name=" + args[3]);
    System.out.println("{\"id\": " + args[2] + ", \"can\": [\"find\", \"cancel\"]}");
    for (var in = new Scanner(System.in); in.hasNext(); ) {
      in.next();
      var ports = context.getBean(InstanceRegistry.class).getInstances(in.next().toUpperCase())
          .filter(one -> one.isRegistered() && one.getStatusInfo().isUp())
          .map(one -> URI.create(one.getRegistration().getHealthUrl()).getPort());
      System.out.println("{\"result\": " + ports.collectList().block() + "}");
    }
    System.exit(0);
  }
}

package muster.interop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;

/** An application that calls services when the test asks for it. */
@SpringBootApplication
@LoadBalancerClients({
    @LoadBalancerClient(name = "hinted", configuration = ServiceConfigurations.Hints.class),
    @LoadBalancerClient(name = "own", configuration = ServiceConfigurations.OwnBalancer.class)})
public class Caller {
  public static void main(String[] arguments) throws Exception {
    int port = new Load(SpringApplication.run(Caller.class, arguments).getBeansOfType(Client.class)).listen();
    System.out.println("Taking orders at port " + port);
  }
}

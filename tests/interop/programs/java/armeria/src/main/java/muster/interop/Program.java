package muster.interop;

import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.eureka.EurekaEndpointGroup;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.eureka.EurekaUpdatingListener;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Scanner;

public class Program {
  public static void main(String[] args) throws InterruptedException {
    var server = Server.builder()
        .http(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[2])))
        .service("/", (context, request) -> HttpResponse.of(args[2]))
        .serverListener(EurekaUpdatingListener.builder(args[0])
            .appName(args[1]).hostname("localhost").ipAddr("127.0.0.1").build())
        .build();
    server.start().join();
    System.out.println("{\"id\": " + args[2] + ", \"can\": [\"find\", \"call\", \"cancel\"]}");
    var groups = new HashMap<String, EurekaEndpointGroup>();
    for (var in = new Scanner(System.in); in.hasNext(); ) {
      String command = in.next();
      var group = groups.computeIfAbsent(in.next(), app -> EurekaEndpointGroup.builder(args[0]).appName(app).build());
      Object result = command.equals("find")
          ? group.endpoints().stream().map(Endpoint::port).toList()
          : WebClient.of(SessionProtocol.H1C, group).blocking().get("/").contentUtf8();
      System.out.println("{\"result\": " + result + "}");
    }
    server.stop().join();
    Thread.currentThread().join();  // Armeria does not wait for the response to its cancel; the test ends the process
  }
}

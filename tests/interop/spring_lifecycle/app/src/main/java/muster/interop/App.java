package muster.interop;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Warms up until it reads the line "warm", and fails each call until then. Other lines are further orders. */
@SpringBootApplication
@RestController
public class App {
  private final CountDownLatch cold = new CountDownLatch(1);

  public static void main(String[] arguments) {
    SpringApplication.run(App.class, arguments);
  }

  @RequestMapping("/work")
  String work() {
    if (cold.getCount() > 0) {
      throw new IllegalStateException("not ready");
    }
    return "done";
  }

  @Bean
  ApplicationRunner warmUp(ConfigurableApplicationContext context) {
    return arguments -> {
      Thread.ofPlatform().daemon().start(() -> new BufferedReader(new InputStreamReader(System.in)).lines()
          .forEach(line -> obey(context, line)));
      System.out.println("Warming up at port " + context.getEnvironment().getProperty("local.server.port"));
      cold.await();
    };
  }

  @SuppressWarnings("unchecked")
  private void obey(ConfigurableApplicationContext context, String line) {
    String[] words = line.split(" ");
    switch (words[0]) {
      case "warm" -> cold.countDown();
      case "accept" -> AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
      case "refuse" -> AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
      case "status" -> context.getBean(ServiceRegistry.class).setStatus(registration(context), words[1]);
      case "refresh" -> {
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(line, Map.of(words[1], words[2])));
        context.getBean(ContextRefresher.class).refresh();
      }
      default -> throw new IllegalArgumentException(line);
    }
    System.out.println("Obeyed");
  }

  private static Registration registration(ConfigurableApplicationContext context) {
    return context.getBean(Registration.class);
  }
}

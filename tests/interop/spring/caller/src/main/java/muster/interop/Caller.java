package muster.interop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.netflix.appinfo.ApplicationInfoManager;
import com.netflix.appinfo.InstanceInfo;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.converters.EurekaJacksonCodec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;

/** Calls services in each of Spring's ways. Reads lines "COMMAND NAME", and replies to each with a line of JSON. */
@SpringBootApplication
@EnableFeignClients
public class Caller {
  @FeignClient("orders")
  interface Orders {
    @GetMapping("/")
    feign.Response get();
  }

  @Bean
  @LoadBalanced
  RestTemplate template() {
    return new RestTemplate();
  }

  /** Eureka's client would take a builder of RestClient for its own requests, so this one is no default candidate. */
  @Bean(defaultCandidate = false)
  @LoadBalanced
  RestClient.Builder rest() {
    return RestClient.builder().requestFactory(new SimpleClientHttpRequestFactory());
  }

  @Bean
  @LoadBalanced
  WebClient.Builder web() {
    return WebClient.builder();
  }

  public static void main(String[] arguments) throws IOException {
    try (ConfigurableApplicationContext context = SpringApplication.run(Caller.class, arguments)) {
      ObjectMapper json = new ObjectMapper();
      RestClient rest = context.getBean("rest", RestClient.Builder.class).build();
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      PrintStream output = new PrintStream(System.out, true, UTF_8);
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ", 2);
        Map<String, Object> reply;
        try {
          reply = Map.of("value", execute(context, rest, words[0], words[1]));
        } catch (IOException | RuntimeException failure) {
          reply = Map.of("error", failure.toString());
        }
        output.println(json.writeValueAsString(reply));
      }
    }
  }

  private static Object execute(ConfigurableApplicationContext context, RestClient rest, String command, String name)
      throws IOException {
    String url = "http://" + name + "/";
    return switch (command) {
      case "rest" -> rest.get().uri(url).retrieve().body(String.class);
      case "template" -> context.getBean(RestTemplate.class).getForObject(url, String.class);
      case "web" -> context.getBean("web", WebClient.Builder.class).build().get().uri(url).retrieve()
          .bodyToMono(String.class).block();
      case "feign" -> {
        try (feign.Response response = context.getBean(Orders.class).get()) {
          String body = new String(response.body().asInputStream().readAllBytes(), UTF_8);
          if (response.status() != 200) {
            throw new IOException(response.status() + " " + body);
          }
          yield body;
        }
      }
      case "gateway" -> getOwn(context, "/" + name + "/");
      case "actuator" -> getOwn(context, "/actuator/" + name);
      case "services" -> context.getBean(DiscoveryClient.class).getServices();
      case "instances" -> encode(context.getBean(DiscoveryClient.class).getInstances(name).stream()
          .map(instance -> ((EurekaServiceInstance) instance).getInstanceInfo()).toList());
      case "fetched" -> encode(context.getBean(EurekaClient.class).getInstancesByVipAddress(name, false));
      case "own" -> encode(List.of(context.getBean(ApplicationInfoManager.class).getInfo()));
      case "refresh" -> {
        String[] setting = name.split("=", 2);
        System.setProperty(setting[0], setting[1]);
        yield context.getBean(ContextRefresher.class).refresh();
      }
      default -> throw new IllegalArgumentException("There is no command " + command);
    };
  }

  private static String getOwn(ConfigurableApplicationContext context, String path) {
    return new RestTemplate().getForObject(
        "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + path, String.class);
  }

  private static List<String> encode(List<InstanceInfo> instances) {
    return instances.stream().map(EurekaJacksonCodec.getInstance()::writeToString).toList();
  }
}

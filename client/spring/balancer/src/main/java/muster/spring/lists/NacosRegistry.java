package muster.spring.lists;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.core.env.Environment;

/** Nacos's client subscribes to each service that it looks up. Reading a list again sends no request. */
record NacosRegistry(Environment settings) implements Registry {
  private static final Set<String> CLIENTS = Set.of("com.alibaba.cloud.nacos.discovery.NacosDiscoveryClient",
      "com.alibaba.cloud.nacos.discovery.reactive.NacosReactiveDiscoveryClient");

  @Override
  public boolean isItsClient(Object client) {
    return CLIENTS.contains(client.getClass().getName());
  }

  @Override
  public List<String> nodes() {
    String addresses = setting("endpoint", setting("server-addr", "127.0.0.1:8848"));
    return Stream.of(addresses.split("[,;]")).map(String::strip)
        .map(address -> address.contains("://") ? address : "http://" + address).toList();
  }

  @Override
  public String selection(String service) {
    return Stream.of("namespace", "group", "password").map(name -> setting(name, "")).toList().toString();
  }

  @Override
  public CompletableFuture<News> awaitNews(String service, String cursor) {
    return CompletableFuture.completedFuture(News.NONE);
  }

  private String setting(String name, String usual) {
    return Stream.of("spring.cloud.nacos.discovery.", "spring.cloud.nacos.")
        .map(prefix -> settings.getProperty(prefix + name, "")).filter(value -> !value.isEmpty()).findFirst()
        .orElse(usual);
  }
}

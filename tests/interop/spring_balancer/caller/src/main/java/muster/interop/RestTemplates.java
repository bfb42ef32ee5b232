package muster.interop;

import java.time.Duration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestTemplate;

/** RestTemplate with its default connections. Spring reports a POST that times out on them as a success. */
@Configuration(proxyBeanMethods = false)
class RestTemplates {
  @Bean
  @LoadBalanced
  RestTemplate balancedTemplate() {
    SimpleClientHttpRequestFactory connections = new SimpleClientHttpRequestFactory();
    connections.setReadTimeout(Duration.ofSeconds(1));
    return new RestTemplate(connections);
  }

  @Bean("RestTemplate")
  Client getting(@LoadBalanced RestTemplate template) {
    return client(template, HttpMethod.GET, null);
  }

  @Bean("RestTemplate-POST")
  Client posting(@LoadBalanced RestTemplate template) {
    return client(template, HttpMethod.POST, "body");
  }

  private static Client client(RestTemplate template, HttpMethod method, String body) {
    return (service, headers) -> {
      HttpHeaders all = new HttpHeaders();
      headers.forEach(all::add);
      return template.exchange("http://" + service + "/", method, new HttpEntity<>(body, all), String.class).getBody();
    };
  }
}

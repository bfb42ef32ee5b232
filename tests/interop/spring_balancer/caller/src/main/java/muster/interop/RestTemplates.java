package muster.interop;

import java.time.Duration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestTemplate;

/** RestTemplate with its default connections. */
@Configuration(proxyBeanMethods = false)
class RestTemplates {
  @Bean
  @LoadBalanced
  RestTemplate balancedTemplate(Environment environment) {
    SimpleClientHttpRequestFactory connections = new SimpleClientHttpRequestFactory();
    Duration limit = Client.timeLimit(environment);
    if (limit != null) {
      connections.setReadTimeout(limit);
    }
    return new RestTemplate(connections);
  }

  @Bean("RestTemplate")
  Client client(@LoadBalanced RestTemplate template) {
    return (service, headers) -> {
      HttpHeaders all = new HttpHeaders();
      headers.forEach(all::add);
      return template.exchange("http://" + service + "/", Client.method(headers),
          new HttpEntity<>(Client.body(headers), all), String.class).getBody();
    };
  }
}

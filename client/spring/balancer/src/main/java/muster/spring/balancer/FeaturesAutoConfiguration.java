package muster.spring.balancer;

import java.util.List;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/** Logs the {@link Feature}s that are on. */
@AutoConfiguration
public class FeaturesAutoConfiguration {
  @Bean
  @Lazy(false)
  SmartInitializingSingleton musterFeatures(ObjectProvider<Feature> features) {
    return () -> {
      List<String> texts = features.stream().map(Feature::text).sorted().toList();
      LogFactory.getLog(FeaturesAutoConfiguration.class)
          .info("muster has on: " + (texts.isEmpty() ? "nothing" : String.join("; ", texts)));
    };
  }
}

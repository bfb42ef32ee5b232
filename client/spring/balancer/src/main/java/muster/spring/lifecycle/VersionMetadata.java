package muster.spring.lifecycle;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.info.BuildProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.util.StringUtils;

/**
 * Adds the application's version to the metadata in a client's settings, unless that has one. A default for the
 * property would also replace a version that the application's code has set.
 */
record VersionMetadata<T>(ApplicationContext context, Class<T> type, Function<T, Map<String, String>> getter,
    BiConsumer<T, Map<String, String>> setter) implements BeanPostProcessor {
  private static final String KEY = "version";

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (type.isInstance(bean)) {
      T settings = type.cast(bean);
      Map<String, String> given = Objects.requireNonNullElse(getter.apply(settings), Map.of());
      if (!given.containsKey(KEY)) {
        version().ifPresent(version -> {
          Map<String, String> metadata = new LinkedHashMap<>(given); // the application's own map may be immutable
          metadata.put(KEY, version);
          setter.accept(settings, metadata);
        });
      }
    }
    return bean;
  }

  /** Spring Boot takes the default of the property from the manifest of the jar that has the main class. */
  private Optional<String> version() {
    String stated = Binder.get(context.getEnvironment()).bind("spring.application.version", String.class).orElse("");
    return StringUtils.hasText(stated) ? Optional.of(stated)
        : Optional.ofNullable(context.getBeanProvider(BuildProperties.class).getIfUnique())
            .map(BuildProperties::getVersion).filter(StringUtils::hasText);
  }
}

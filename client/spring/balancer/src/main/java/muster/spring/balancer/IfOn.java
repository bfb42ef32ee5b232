package muster.spring.balancer;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Arrays;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless all of these switches are off. A value that is no boolean stops the start, whereas Spring's own
 * condition would take a misspelt `true` for false, in silence. It is public only for muster's other packages.
 */
@Retention(RetentionPolicy.RUNTIME)
@Conditional(IfOn.AnyIsOn.class)
public @interface IfOn {
  /** The names of the properties. */
  String[] value();

  /** Reads the switches. */
  class AnyIsOn implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Arrays.stream(metadata.getAnnotations().get(IfOn.class).getStringArray("value"))
          .anyMatch(name -> Binder.get(context.getEnvironment()).bind(name, Boolean.class).orElse(true));
    }
  }
}

package muster.spring.balancer;

import java.lang.reflect.Field;
import org.springframework.util.ReflectionUtils;

/** Reads private fields of Spring and of HTTP clients, which offer no other way to break off a request. */
final class Fields {
  private Fields() {}

  /** Null if the owner is null or has no such field. The caller then does without the feature. */
  static Object read(Object owner, String name) {
    Field field = owner == null ? null : ReflectionUtils.findField(owner.getClass(), name);
    return field != null && field.trySetAccessible() ? ReflectionUtils.getField(field, owner) : null;
  }
}

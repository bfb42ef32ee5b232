package muster.spring.lists;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.util.ClassUtils;

/**
 * Lets an application start while the registry is down, and registers it once a node responds. A registration that a
 * node refuses, as for a wrong token, still stops the start.
 */
final class LateRegistration implements BeanPostProcessor, MethodInterceptor, AutoCloseable {
  private static final Log LOG = LogFactory.getLog(LateRegistration.class);
  private static final Set<String> REGISTRIES = Set.of("com.alibaba.cloud.nacos.registry.NacosServiceRegistry",
      "org.springframework.cloud.consul.serviceregistry.ConsulServiceRegistry");
  private static final Pattern CLIENT_ERROR = Pattern.compile("4[0-9][0-9]\\b.*");

  private final Duration pause;
  private final ScheduledThreadPoolExecutor timer;
  /** The call to repeat, for each registration that has failed. */
  private final Map<Object, ProxyMethodInvocation> failed = new IdentityHashMap<>();

  LateRegistration(Duration pause) {
    this.pause = pause;
    CustomizableThreadFactory threads = new CustomizableThreadFactory("muster-registration-");
    threads.setDaemon(true);
    timer = new ScheduledThreadPoolExecutor(1, threads, new ScheduledThreadPoolExecutor.DiscardPolicy());
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!REGISTRIES.contains(ClassUtils.getUserClass(bean).getName())) {
      return bean;
    }
    ProxyFactory proxy = new ProxyFactory(bean); // the class's constructor differs between Spring's versions
    proxy.setProxyTargetClass(true);
    proxy.addAdvice(this);
    return proxy.getProxy(bean.getClass().getClassLoader());
  }

  @Override
  public Object invoke(MethodInvocation call) throws Throwable {
    String method = call.getMethod().getName();
    if (!method.equals("register") && !method.equals("deregister")) {
      return call.proceed();
    }
    synchronized (this) { // so that no late registration follows a deregistration
      Object registration = call.getArguments()[0];
      failed.remove(registration);
      ProxyMethodInvocation original = (ProxyMethodInvocation) call;
      try {
        return original.invocableClone().proceed();
      } catch (RuntimeException failure) {
        if (method.equals("deregister") || isRefusal(failure)) {
          throw failure;
        }
        LOG.warn("Going on without a registration, which muster repeats until it succeeds: "
            + NestedExceptionUtils.getMostSpecificCause(failure));
        failed.put(registration, original);
        timer.schedule(() -> repeat(registration, original), pause.toMillis(), MILLISECONDS);
        return null;
      }
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }

  private synchronized void repeat(Object registration, ProxyMethodInvocation call) {
    if (failed.get(registration) != call) {
      return;
    }
    try {
      call.invocableClone().proceed();
      failed.remove(registration);
      LOG.info("The repeated registration has succeeded");
    } catch (Throwable failure) { // the client has logged it
      timer.schedule(() -> repeat(registration, call), pause.toMillis(), MILLISECONDS);
    }
  }

  /** Each client has its own exception for a response with the status 4xx, and only the getter's name is alike. */
  private static boolean isRefusal(Throwable failure) {
    BeanWrapper getters = PropertyAccessorFactory.forBeanPropertyAccess(failure);
    return Stream.of("statusCode", "errCode").filter(getters::isReadableProperty)
        .map(name -> String.valueOf(getters.getPropertyValue(name))).anyMatch(CLIENT_ERROR.asMatchPredicate())
        || (failure.getCause() != null && isRefusal(failure.getCause()));
  }
}

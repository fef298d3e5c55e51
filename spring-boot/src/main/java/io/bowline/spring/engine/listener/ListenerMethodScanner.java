// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.BowlineListener;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.type.MethodMetadata;
import org.springframework.util.ClassUtils;

/**
 * Finds the methods with {@link BowlineListener}, however their beans are created: early, lazily,
 * by a factory, or after the start. Thread-safe.
 */
public final class ListenerMethodScanner implements BeanPostProcessor {
  private final ConfigurableListableBeanFactory beans;
  private final Map<Class<?>, Map<Method, BowlineListener>> methodsByClass =
      new ConcurrentHashMap<>();

  /** The beans with listeners that were created before the start. */
  private final List<ListenerBean> listenerBeansBeforeStart = new CopyOnWriteArrayList<>();

  /**
   * The beans whose methods were reported, without their proxies. Spring Cloud initializes a bean
   * with configuration properties again at each refresh, which must not add a consumer.
   */
  private final Set<Object> reportedBeans =
      Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

  private volatile @Nullable Consumer<List<ListenerMethod>> lateMethodsCallback;

  private record ListenerBean(String name, Object bean) {}

  public ListenerMethodScanner(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (hasListeners(AopUtils.getTargetClass(bean)) && !ScopedProxyUtils.isScopedTarget(name)) {
      Consumer<List<ListenerMethod>> started = lateMethodsCallback;
      if (started == null) {
        listenerBeansBeforeStart.add(new ListenerBean(name, bean));
      } else if (markReported(bean)) {
        started.accept(methodsOf(bean));
      }
    }
    return bean;
  }

  /**
   * Creates the lazy beans with listeners, and returns the methods of all. Called once.
   *
   * @param onLateMethods gets the methods of each bean that is created from now on
   * @throws IllegalStateException if a bean with listeners is no singleton and does not exist
   */
  public List<ListenerMethod> findAllMethods(Consumer<List<ListenerMethod>> onLateMethods) {
    List<Object> found = new ArrayList<>();
    List<String> names = List.of(beans.getBeanNamesForType(Object.class, true, true));
    for (String name : names) {
      Class<?> type = ScopedProxyUtils.isScopedTarget(name) ? null : beans.getType(name, false);
      if (type != null && mayBeUndetectedLazyListener(name, type)) {
        beans.getBean(name); // this post-processor then sees its class
      }
      if (type == null || !hasListeners(ClassUtils.getUserClass(type))) {
        continue;
      }
      if (beans.isSingleton(name)) {
        found.add(beans.getBean(name));
      } else if (listenerBeansBeforeStart.stream().noneMatch(one -> one.name.equals(name))) {
        throw new IllegalStateException(
            "Bean %s has @BowlineListener, which would never be called, since the bean is no singleton and nothing has created it. Make it a singleton"
                .formatted(name));
      }
    }
    for (ListenerBean one : listenerBeansBeforeStart) {
      // Later post-processors may have put a proxy around what was seen here.
      boolean shared = names.contains(one.name) && beans.isSingleton(one.name);
      found.add(shared ? beans.getBean(one.name) : one.bean);
    }
    found.forEach(this::markReported);
    lateMethodsCallback = onLateMethods;
    listenerBeansBeforeStart.clear();
    Set<Object> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
    return found.stream().filter(distinct::add).flatMap(bean -> methodsOf(bean).stream()).toList();
  }

  /** Returns false if this bean was reported before, with whatever proxies around it. */
  private boolean markReported(Object bean) {
    Object target = AopProxyUtils.getSingletonTarget(bean);
    return target == null ? reportedBeans.add(bean) : markReported(target);
  }

  /**
   * Whether a bean that is not created yet might have listener methods that its declared type
   * hides: its {@code @Bean} method returns Object or an abstract type, and it is lazy only because
   * of {@code spring.main.lazy-initialization}.
   */
  private boolean mayBeUndetectedLazyListener(String name, Class<?> type) {
    if (beans.containsSingleton(name)
        || !beans.containsBeanDefinition(name)
        || !(beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition definition)) {
      return false;
    }
    MethodMetadata factory = definition.getFactoryMethodMetadata();
    return factory != null
        && definition.isSingleton()
        && (type == Object.class || Modifier.isAbstract(type.getModifiers()))
        && !factory.isAnnotated(Lazy.class.getName())
        && !definition.getMetadata().isAnnotated(Lazy.class.getName())
        && !factory
            .getDeclaringClassName()
            .matches("org\\.springframework\\..*|.*AutoConfiguration.*");
  }

  private boolean hasListeners(Class<?> type) {
    return !findAnnotatedMethods(type).isEmpty();
  }

  private Map<Method, BowlineListener> findAnnotatedMethods(Class<?> type) {
    if (!AnnotationUtils.isCandidateClass(type, BowlineListener.class)) {
      return Map.of();
    }
    MethodIntrospector.MetadataLookup<BowlineListener> lookup =
        method -> AnnotatedElementUtils.findMergedAnnotation(method, BowlineListener.class);
    return methodsByClass.computeIfAbsent(
        type, _ -> MethodIntrospector.selectMethods(type, lookup));
  }

  private List<ListenerMethod> methodsOf(Object bean) {
    List<ListenerMethod> all = new ArrayList<>();
    findAnnotatedMethods(AopUtils.getTargetClass(bean))
        .forEach((method, listener) -> all.add(new ListenerMethod(bean, method, listener)));
    return all;
  }
}

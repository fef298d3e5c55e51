// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.BowlineListener;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotationPredicates;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/**
 * A method with {@link BowlineListener} on its bean, and how its result is awaited. Thread-safe.
 */
public final class ListenerMethod {
  private static final String MONO_CLASS = "reactor.core.publisher.Mono";

  /** Packages whose annotations do nothing on a listener of Bowline. */
  private static final List<String> INEFFECTIVE_ANNOTATION_PACKAGES =
      List.of("org.springframework.kafka.", "org.springframework.amqp.");

  private final Object bean;
  private final Class<?> beanClass;
  private final Method declaredMethod;
  private final Method invocableMethod;
  private final BowlineListener listenerAnnotation;

  /**
   * A method of a bean.
   *
   * @throws IllegalStateException if a message could be acknowledged before its work is done, or an
   *     annotation of the method would be ignored
   */
  ListenerMethod(Object bean, Method declaredMethod, BowlineListener listenerAnnotation) {
    this.bean = bean;
    this.beanClass = AopUtils.getTargetClass(bean);
    this.declaredMethod = declaredMethod;
    this.invocableMethod = findInvocableMethod(bean, declaredMethod);
    this.listenerAnnotation = listenerAnnotation;
    if (AopUtils.isCglibProxy(bean) && Modifier.isFinal(declaredMethod.getModifiers())) {
      throw declarationError(
          "it is final, and would run on the proxy of its bean, whose fields are null: remove"
              + " final");
    }
    requireSupportedReturnType();
    rejectIneffectiveAnnotations();
    rejectFurtherListenerAnnotations();
    ReflectionUtils.makeAccessible(invocableMethod);
  }

  /**
   * Finds the method to call on the bean, which may be a proxy. A JDK proxy has the method of a
   * generic interface only with the erased parameters.
   */
  private static Method findInvocableMethod(Object bean, Method declared) {
    if (AopUtils.isJdkDynamicProxy(bean)) {
      for (Method bridge : declared.getDeclaringClass().getMethods()) {
        if (bridge.isBridge() && BridgeMethodResolver.findBridgedMethod(bridge).equals(declared)) {
          return AopUtils.selectInvocableMethod(bridge, bean.getClass());
        }
      }
    }
    return AopUtils.selectInvocableMethod(declared, bean.getClass());
  }

  /** Whether the class of its bean has a field or a constructor parameter of this type. */
  boolean beanDependsOn(Class<?> type) {
    return ReflectionUtils.findField(beanClass, null, type) != null
        || Arrays.stream(ClassUtils.getUserClass(beanClass).getDeclaredConstructors())
            .anyMatch(constructor -> List.of(constructor.getParameterTypes()).contains(type));
  }

  private void requireSupportedReturnType() {
    if (isSuspendFunction() && !KotlinSuspendCall.returnsUnit(declaredMethod)) {
      throw declarationError(
          "it returns a value, which would be lost: give the suspend fun a body in braces, and no"
              + " return type");
    }
    if (declaredMethod.getReturnType() != void.class && !isAsynchronous()) {
      throw declarationError(
          "it returns a value, which would be lost: make it void, or return a CompletionStage or a"
              + " Mono");
    }
    boolean async =
        AnnotatedElementUtils.hasAnnotation(declaredMethod, Async.class)
            || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class)
            || AnnotatedElementUtils.hasAnnotation(declaredMethod.getDeclaringClass(), Async.class);
    if (async && (isSuspendFunction() || !isAsynchronous())) {
      throw declarationError(
          "with @Async it returns before its work is done, and a failure would be acknowledged:"
              + " remove @Async and set concurrency, or return a CompletableFuture");
    }
  }

  private void rejectIneffectiveAnnotations() {
    if (AnnotatedElementUtils.hasAnnotation(declaredMethod, SendTo.class)) {
      throw declarationError(
          "@SendTo is not supported: send from within the method, best by the outbox");
    }
    for (Annotation annotation : declaredMethod.getAnnotations()) {
      Class<?> type = annotation.annotationType();
      if (isFromSpringKafkaOrAmqp(type) && !type.getSimpleName().matches(".*Listeners?")) {
        throw declarationError(
            "@%s would be ignored: remove it, and see deadLetters, types and bowline.listener.retry"
                .formatted(type.getSimpleName()));
      }
    }
  }

  /** Composed annotations can give a method several. Those of an overridden method do not count. */
  private void rejectFurtherListenerAnnotations() {
    MergedAnnotations.from(declaredMethod, SearchStrategy.TYPE_HIERARCHY).stream(
            BowlineListener.class)
        .filter(MergedAnnotationPredicates.firstRunOf(MergedAnnotation::getAggregateIndex))
        .filter(one -> !one.synthesize().equals(listenerAnnotation))
        .findFirst()
        .ifPresent(further -> {
          throw declarationError(
              "it has more than one listener annotation, and the messages of @%s would not be received: give each annotation a method of its own"
                  .formatted(further.getRoot().getType().getSimpleName()));
        });
  }

  private static boolean isFromSpringKafkaOrAmqp(Class<?> type) {
    return INEFFECTIVE_ANNOTATION_PACKAGES.stream().anyMatch(type.getName()::startsWith);
  }

  BowlineListener annotation() {
    return listenerAnnotation;
  }

  /** The method as the class of the bean declares it. */
  Method declaredMethod() {
    return declaredMethod;
  }

  /** The bean's own class, not that of a proxy. */
  Class<?> beanClass() {
    return beanClass;
  }

  /** The advisors of the bean's proxy, from the outermost on; empty if it has no proxy. */
  List<Advisor> advisors() {
    List<Advisor> all = new ArrayList<>();
    Object layer = bean;
    while (layer instanceof Advised proxy) {
      all.addAll(List.of(proxy.getAdvisors()));
      layer = AopProxyUtils.getSingletonTarget(proxy);
    }
    return all;
  }

  boolean takesConnection() {
    return List.of(declaredMethod.getParameterTypes()).contains(Connection.class);
  }

  /** Whether the method returns before its work is done. */
  boolean isAsynchronous() {
    Class<?> result = declaredMethod.getReturnType();
    return isSuspendFunction()
        || CompletionStage.class.isAssignableFrom(result)
        || result.getName().equals(MONO_CLASS);
  }

  /** Whether the method or its class has the {@code @Transactional} of Spring or of Jakarta. */
  boolean isTransactional() {
    return Stream.of(declaredMethod, beanClass)
        .flatMap(place -> MergedAnnotations.from(place, SearchStrategy.TYPE_HIERARCHY).stream())
        .anyMatch(annotation -> annotation.getType().getSimpleName().equals("Transactional"));
  }

  /**
   * Whether the method is a {@code suspend fun} of Kotlin, whose last parameter is its
   * continuation.
   */
  boolean isSuspendFunction() {
    Class<?>[] types = declaredMethod.getParameterTypes();
    return types.length > 0
        && types[types.length - 1].getName().equals("kotlin.coroutines.Continuation");
  }

  /** Calls the method by reflection, and rethrows its exception unwrapped. */
  @Nullable Object invokeDirectly(@Nullable Object[] arguments) throws Exception {
    try {
      return invocableMethod.invoke(bean, arguments);
    } catch (InvocationTargetException thrown) {
      ReflectionUtils.rethrowException(thrown.getTargetException());
      throw thrown;
    }
  }

  /** Calls the method, and returns a future that completes when its work is done. */
  CompletionStage<?> invoke(@Nullable Object[] arguments) throws Exception {
    if (isSuspendFunction()) {
      return KotlinSuspendCall.start(this, arguments);
    }
    Object result = invokeDirectly(arguments);
    if (!isAsynchronous()) {
      return Listener.COMPLETED_STAGE;
    }
    if (result == null) {
      throw new IllegalStateException(this + " returned null, so it is not known when it is done");
    }
    return result instanceof CompletionStage<?> stage ? stage : MonoAdapter.subscribe(result);
  }

  /**
   * Adapts the reactive result of a listener method. This class is loaded only if the application
   * has Reactor.
   */
  private static final class MonoAdapter {
    static CompletionStage<?> subscribe(Object mono) {
      return ((Mono<?>) mono).toFuture();
    }
  }

  /** The error for a mistake in the method's declaration. */
  public IllegalStateException declarationError(String why) {
    return new IllegalStateException(
        "%s cannot handle messages, since %s".formatted(declaredMethod.toGenericString(), why));
  }

  @Override
  public String toString() {
    return beanClass.getSimpleName() + "." + declaredMethod.getName();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.engine.ThrottledLog;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.springframework.amqp.AmqpConnectException;
import org.springframework.amqp.AmqpException;
import org.springframework.amqp.core.AmqpAdmin;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.Exchange;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.util.ClassUtils;

/**
 * Lets Spring AMQP declare its exchanges, queues and bindings. By itself it waits for a connection
 * of its own, which a service that sends with Bowline may never open. Thread-safe.
 */
public final class SpringAmqpDeclarer implements SmartInitializingSingleton {

  private static final boolean SPRING_AMQP_ON_CLASS_PATH =
      ClassUtils.isPresent(
          "org.springframework.amqp.core.AmqpAdmin", SpringAmqpDeclarer.class.getClassLoader());

  private final ListableBeanFactory beans;
  private final Thread startingThread = Thread.currentThread();
  private final ThrottledLog throttledLog = new ThrottledLog(SpringAmqpDeclarer.class);

  /**
   * Declaring waits until all beans exist, since an earlier search for them could meet one that is
   * being created.
   */
  private volatile boolean singletonsInstantiated;

  private volatile boolean declarationRequested;
  private volatile boolean declared;

  /** Whether a bean describes an exchange; true for all until the beans could be read. */
  private volatile Predicate<String> mayBeDescribed = _ -> true;

  public SpringAmqpDeclarer(ListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public void afterSingletonsInstantiated() {
    if (SPRING_AMQP_ON_CLASS_PATH) {
      mayBeDescribed = new AmqpBeans().findExchangeNames()::contains;
    }
    singletonsInstantiated = true;
    if (declarationRequested) {
      declareOnceBeansExist();
    }
  }

  /** Declares once, as soon as all beans exist. A failure is logged, since the queues may exist. */
  public void declareOnceBeansExist() {
    declarationRequested = true;
    readExchangeNamesDuringStart(); // the connection creates its topics on another thread
    if (SPRING_AMQP_ON_CLASS_PATH && singletonsInstantiated && !declared) {
      Optional<RuntimeException> failure = new AmqpBeans().declare();
      declared = failure.isEmpty();
      failure.ifPresent(cause ->
          throttledLog.warn(
              "Spring AMQP could not declare its exchanges, queues and bindings. Check those beans"
                  + " and spring.rabbitmq, or set spring.rabbitmq.dynamic=false",
              cause));
    }
  }

  /**
   * Ensures that each of these topics exists if a bean describes its exchange. Bowline would create
   * it with another type, and the bean could never be declared.
   *
   * @throws TransportException UNKNOWN if a later call may succeed, and otherwise REFUSED
   */
  void declareExchangesOf(Set<String> topics, Bowline broker) {
    if (SPRING_AMQP_ON_CLASS_PATH && broker.displayAddress().matches("(rabbitmq|amqps):.*")) {
      readExchangeNamesDuringStart();
      for (String topic : topics) {
        if (mayBeDescribed.test(topic) && isMissing(topic, broker)) {
          new AmqpBeans().declareExchange(topic, broker);
        }
      }
    }
  }

  /** Another thread would wait for a bean in creation, which may be waiting for that thread. */
  private void readExchangeNamesDuringStart() {
    if (SPRING_AMQP_ON_CLASS_PATH
        && !singletonsInstantiated
        && Thread.currentThread().equals(startingThread)) {
      try {
        mayBeDescribed = new AmqpBeans().findExchangeNames()::contains;
      } catch (BeanCreationException failure) {
        if (!failure.contains(BeanCurrentlyInCreationException.class)) {
          throw failure;
        }
      }
    }
  }

  private static boolean isMissing(String topic, Bowline broker) {
    return !broker.admin().plan(TopicSpec.of(topic)).parts(State.MISSING).isEmpty();
  }

  /** The beans of Spring AMQP. This class is loaded only if the application has Spring AMQP. */
  private final class AmqpBeans {
    void declareExchange(String topic, Bowline broker) {
      if (!singletonsInstantiated) {
        throw new TransportException(
            Verdict.UNKNOWN,
            "Topic %s is created when all beans exist, since a bean of Spring AMQP may describe its exchange. Use the broker only after that"
                .formatted(topic));
      }
      RuntimeException failure = declare().orElse(null);
      if (isMissing(topic, broker)) {
        throw new TransportException(
            failure instanceof AmqpConnectException ? Verdict.UNKNOWN : Verdict.REFUSED,
            "Topic %s is not created, since a bean of Spring AMQP describes its exchange, and Spring has not declared it on %s. Check that spring.rabbitmq names that broker and that spring.rabbitmq.dynamic is not false, or declare the exchange yourself"
                .formatted(topic, broker.displayAddress()),
            failure);
      }
    }

    /** Asks for each bean by name, since a search by type leaves out those in creation. */
    Set<String> findExchangeNames() {
      Set<String> names = new HashSet<>();
      for (String bean : beans.getBeanNamesForType(Exchange.class, false, false)) {
        if (beans.getBean(bean) instanceof Exchange exchange) { // its method may return null
          names.add(exchange.getName());
        }
      }
      for (String bean : beans.getBeanNamesForType(Declarables.class, false, false)) {
        if (beans.getBean(bean) instanceof Declarables all) {
          all.getDeclarablesByType(Exchange.class).forEach(one -> names.add(one.getName()));
        }
      }
      return names;
    }

    /** Returns the failure, if there is one. */
    Optional<RuntimeException> declare() {
      try {
        for (AmqpAdmin admin : beans.getBeanProvider(AmqpAdmin.class)) {
          BeanWrapper settings = PropertyAccessorFactory.forBeanPropertyAccess(admin);
          if (!settings.isReadableProperty("autoStartup")
              || Boolean.TRUE.equals(settings.getPropertyValue("autoStartup"))) {
            admin.initialize();
          }
        }
        return Optional.empty();
      } catch (AmqpException failure) {
        return Optional.of(failure);
      }
    }
  }
}

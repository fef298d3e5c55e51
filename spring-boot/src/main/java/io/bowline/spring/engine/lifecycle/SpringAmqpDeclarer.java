// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.ThrottledLog;
import org.springframework.amqp.AmqpException;
import org.springframework.amqp.core.AmqpAdmin;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.util.ClassUtils;

/**
 * Lets Spring AMQP declare its exchanges, queues and bindings. By itself it waits for a connection
 * of its own, which a ported service may never open. Thread-safe.
 */
public final class SpringAmqpDeclarer implements SmartInitializingSingleton {

  private static final boolean SPRING_AMQP_ON_CLASS_PATH =
      ClassUtils.isPresent(
          "org.springframework.amqp.core.AmqpAdmin", SpringAmqpDeclarer.class.getClassLoader());

  private final BeanFactory beans;
  private final ThrottledLog throttledLog = new ThrottledLog(SpringAmqpDeclarer.class);

  /**
   * Declaring waits until all beans exist, since an earlier search for them could meet one that is
   * being created.
   */
  private volatile boolean singletonsInstantiated;

  private volatile boolean declarationRequested;
  private volatile boolean declared;

  public SpringAmqpDeclarer(BeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public void afterSingletonsInstantiated() {
    singletonsInstantiated = true;
    if (declarationRequested) {
      declareOnceBeansExist();
    }
  }

  /** Declares once, as soon as all beans exist. A failure is logged, since the queues may exist. */
  public void declareOnceBeansExist() {
    declarationRequested = true;
    if (SPRING_AMQP_ON_CLASS_PATH && singletonsInstantiated && !declared) {
      declared = new AmqpAdminInvoker().tryDeclareWithAllAdmins();
    }
  }

  /**
   * Calls the admin beans of Spring AMQP. This class is loaded only if the application has Spring
   * AMQP.
   */
  private final class AmqpAdminInvoker {
    boolean tryDeclareWithAllAdmins() {
      try {
        for (AmqpAdmin admin : beans.getBeanProvider(AmqpAdmin.class)) {
          BeanWrapper settings = PropertyAccessorFactory.forBeanPropertyAccess(admin);
          if (!settings.isReadableProperty("autoStartup")
              || Boolean.TRUE.equals(settings.getPropertyValue("autoStartup"))) {
            admin.initialize();
          }
        }
        return true;
      } catch (AmqpException failure) {
        throttledLog.warn(
            "Spring AMQP could not declare its exchanges, queues and bindings. Check those beans"
                + " and spring.rabbitmq, or set spring.rabbitmq.dynamic=false",
            failure);
        return false;
      }
    }
  }
}

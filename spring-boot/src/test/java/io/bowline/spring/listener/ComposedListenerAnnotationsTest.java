// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A method is one listener, so it can have only one annotation. */
final class ComposedListenerAnnotationsTest {
  @Retention(RetentionPolicy.RUNTIME)
  @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
  @interface OnOrders {}

  @Retention(RetentionPolicy.RUNTIME)
  @OnOrders
  @interface AlsoOnOrders {}

  @Retention(RetentionPolicy.RUNTIME)
  @BowlineListener(topic = "refunds", group = "refunding")
  @interface OnRefunds {}

  static class TwoComposed {
    @OnOrders
    @OnRefunds
    void book(String body) {}
  }

  static class ComposedAndDirect {
    @OnRefunds
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void book(String body) {}
  }

  static class Direct {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void book(String body) {}
  }

  static class Refunds {
    @OnRefunds
    void book(String body) {}
  }

  static class Overriding extends Refunds {
    @Override
    @OnOrders
    void book(String body) {}
  }

  static class SameTwice {
    @OnOrders
    @AlsoOnOrders
    void book(String body) {}
  }

  @ParameterizedTest
  @ValueSource(classes = {TwoComposed.class, ComposedAndDirect.class})
  void aSecondAnnotationEndsTheStart(Class<?> bean) {
    new Billing(bean).isRefused("the messages of @OnRefunds would not be received");
  }

  @ParameterizedTest
  @ValueSource(classes = {Direct.class, Overriding.class, SameTwice.class})
  void anOverriddenOrEqualAnnotationIsAccepted(Class<?> bean) {
    new Billing(bean)
        .run(context ->
            assertThat(context.getBean(ListenerRegistry.class).ids())
                .containsExactly(Billing.GROUP));
  }
}

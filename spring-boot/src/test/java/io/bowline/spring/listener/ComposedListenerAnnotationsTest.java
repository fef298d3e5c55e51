// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ListenerRegistry;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A method is one listener, however many annotations say so. */
final class ComposedListenerAnnotationsTest {
  @AutoClose private final ConnectionLog log = new ConnectionLog();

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

  private List<String> startAndListWarnings(Class<?> bean) {
    new Billing(bean)
        .run(
            context ->
                assertThat(context.getBean(ListenerRegistry.class).ids())
                    .containsExactly(Billing.GROUP));
    return log.warnings().stream().filter(line -> line.contains("listener annotation")).toList();
  }

  @ParameterizedTest
  @ValueSource(classes = {TwoComposed.class, ComposedAndDirect.class})
  void anIgnoredAnnotationIsNamed(Class<?> bean) {
    assertThat(startAndListWarnings(bean))
        .singleElement()
        .asString()
        .contains(bean.getSimpleName() + ".book", "@OnRefunds is ignored");
  }

  @ParameterizedTest
  @ValueSource(classes = {Direct.class, Overriding.class, SameTwice.class})
  void anOverriddenOrEqualAnnotationIsNotReported(Class<?> bean) {
    assertThat(startAndListWarnings(bean)).isEmpty();
  }
}

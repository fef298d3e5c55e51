// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.RetryConfiguration;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** A listener with a retry annotation is refused exactly if it would bill an order twice. */
final class RetryInInboxTest {

  /** Its first call fails after it has written an invoice. */
  static class Invoices {
    private final AtomicInteger calls = new AtomicInteger();
    private final JdbcTemplate jdbc;

    Invoices(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    <E extends Exception> void write(E firstFailure) throws E {
      jdbc.update("insert into trade values (?)", calls.incrementAndGet());
      if (calls.get() == 1) {
        throw firstFailure;
      }
    }
  }

  static class Plain {
    @SuppressWarnings("NullAway.Init")
    @Autowired
    Invoices invoices;

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void bill(String order) throws IOException {
      invoices.write(new IllegalStateException("the partner is away"));
    }
  }

  static class OnMethod extends Plain {
    @Override
    @Retryable(backoff = @Backoff(1))
    public void bill(String order) {
      invoices.write(new IllegalStateException("the partner is away"));
    }
  }

  @Retryable(backoff = @Backoff(1))
  static class OnClass extends Plain {
    @Override
    public void bill(String order) {
      invoices.write(new IllegalStateException("the partner is away"));
    }
  }

  static class WithTransactional extends OnMethod {
    @Override
    @Transactional
    public void bill(String order) {
      super.bill(order);
    }
  }

  static class WithCheckedException extends Plain {
    @Override
    @Retryable(backoff = @Backoff(1))
    @Transactional
    public void bill(String order) throws IOException {
      invoices.write(new IOException("the partner is away"));
    }
  }

  static class WithRollbackRule extends WithCheckedException {
    @Override
    @Transactional(rollbackFor = Exception.class)
    public void bill(String order) throws IOException {
      super.bill(order);
    }
  }

  static class WithRuleForAnotherException extends WithCheckedException {
    @Override
    @Transactional(rollbackFor = SQLException.class)
    public void bill(String order) throws IOException {
      super.bill(order);
    }
  }

  static class Stateful extends Plain {
    @Override
    @Retryable(stateful = true, backoff = @Backoff(1))
    public void bill(String order) throws IOException {
      super.bill(order);
    }
  }

  static class OnOtherMethod extends Plain {
    @Retryable
    public void remind() {}
  }

  static class WithoutInbox extends WithTransactional {
    @Override
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    public void bill(String order) {
      super.bill(order);
    }
  }

  /** Named like the annotation of Resilience4j. */
  @Retention(RetentionPolicy.RUNTIME)
  @interface Retry {}

  static class WithOtherLibrary extends Plain {
    @Override
    @Retry
    public void bill(String order) throws IOException {
      super.bill(order);
    }
  }

  static class OtherLibrary {
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor repeating() {
      MethodInterceptor repeatOnce = OtherLibrary::repeatOnce;
      return new DefaultPointcutAdvisor(
          AnnotationMatchingPointcut.forMethodAnnotation(Retry.class), repeatOnce);
    }

    private static @Nullable Object repeatOnce(MethodInvocation call) throws Throwable {
      try {
        return ((ProxyMethodInvocation) call).invocableClone().proceed();
      } catch (IllegalStateException _) {
        return call.proceed();
      }
    }
  }

  @EnableTransactionManagement(order = Ordered.HIGHEST_PRECEDENCE)
  static class TransactionsOutermost {}

  private int countInvoicesOfOneOrder(Class<?>... beans) {
    Shop shop = new Shop(false).with(Invoices.class);
    List.of(beans).forEach(shop::with);
    AtomicInteger invoices = new AtomicInteger();
    shop.run(context -> {
      context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "order").join();
      Patience.until("it is handled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
      invoices.set(context.getBean(Shop.Trades.class).count());
    });
    return invoices.get();
  }

  private void assertRefused(String text, Class<?>... beans) {
    assertThatThrownBy(() -> countInvoicesOfOneOrder(beans))
        .hasMessage("It did not start")
        .hasStackTraceContaining(text);
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        OnMethod.class,
        OnClass.class,
        WithCheckedException.class,
        WithRuleForAnotherException.class
      })
  void aRetryThatWouldCommitItsFailedCallIsRefused(Class<?> listener) {
    assertRefused("it has an inbox and @Retryable,", RetryConfiguration.class, listener);
  }

  @Test
  void aRetryInsideTransactionalIsRefused() {
    assertRefused(
        "it has an inbox and @Retryable,",
        RetryConfiguration.class,
        TransactionsOutermost.class,
        WithTransactional.class);
  }

  @Test
  void anAnnotationNamedRetryIsRefusedToo() {
    assertRefused("@Retry,", OtherLibrary.class, WithOtherLibrary.class);
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        WithTransactional.class,
        WithRollbackRule.class,
        Stateful.class,
        OnOtherMethod.class,
        WithoutInbox.class
      })
  void aRetryThatBillsOnceIsAccepted(Class<?> listener) {
    assertEquals(1, countInvoicesOfOneOrder(RetryConfiguration.class, listener));
  }

  @Test
  void anAnnotationThatIsNotEnabledIsAccepted() {
    assertEquals(1, countInvoicesOfOneOrder(OnMethod.class));
  }
}

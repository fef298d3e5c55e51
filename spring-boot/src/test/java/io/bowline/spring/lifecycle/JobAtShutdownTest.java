// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.LateStart;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.engine.lifecycle.RelayCloseTimer;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Primary;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionTemplate;

/** An instance closes while Spring waits for a job that appends. */
final class JobAtShutdownTest {
  private static final String AWAIT_TERMINATION = "await-termination";

  @AutoClose private final ConnectionLog log = new ConnectionLog();
  private final Shop shop = new Shop(false).with(Jobs.class);

  @BowlineEvent(topic = Shop.TOPIC, type = "reminded")
  record Reminded(int number) {}

  static final class JobExecutor extends ThreadPoolTaskExecutor {
    private static final long serialVersionUID = 1;

    final transient CompletableFuture<Boolean> springWaits = new CompletableFuture<>();
    private final boolean awaitsTermination;

    JobExecutor(boolean awaitsTermination) {
      this.awaitsTermination = awaitsTermination;
      setWaitForTasksToCompleteOnShutdown(awaitsTermination);
      setAwaitTerminationMillis(Patience.limit().toMillis());
    }

    @Override
    public void stop(Runnable callback) {
      super.stop(callback);
      if (!awaitsTermination) {
        springWaits.complete(true);
      }
    }

    @Override
    public void destroy() {
      springWaits.complete(true);
      super.destroy();
    }
  }

  static class Jobs {
    @Bean
    @DependsOn("dataSource")
    JobExecutor jobs(@Value("${" + AWAIT_TERMINATION + ":false}") boolean awaitsTermination) {
      return new JobExecutor(awaitsTermination);
    }
  }

  /** Holds up the phase of Spring's executors until it has finished. */
  abstract static class BlockingJob implements SmartLifecycle {
    volatile boolean running;

    abstract void finish();

    @Override
    public void start() {
      running = true;
    }

    @Override
    public void stop() {
      running = false;
      finish();
    }

    @Override
    public boolean isRunning() {
      return running;
    }

    @Override
    public int getPhase() {
      return ExecutorConfigurationSupport.DEFAULT_PHASE;
    }
  }

  /** Appends once the relay has closed. */
  static final class LongJob extends BlockingJob {
    private final ApplicationContext context;

    LongJob(ApplicationContext context) {
      this.context = context;
    }

    @Override
    void finish() {
      RelayLifecycle relay = context.getBean(RelayLifecycle.class);
      Patience.until("the relay closes", () -> relay.relay().isEmpty());
      context
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(_ -> context.publishEvent(new Reminded(1)));
    }
  }

  /** Appends to an outbox of this instance alone, later than relays with peers would wait. */
  static final class LocalOutboxJob extends BlockingJob {
    private final InMemoryOutboxStore local = new InMemoryOutboxStore("local");
    private final ApplicationContext context;

    LocalOutboxJob(ApplicationContext context) {
      this.context = context;
    }

    @Bean
    @Primary
    InMemoryOutboxStore localOutbox() {
      return local;
    }

    /** A check for peers that closes no relay has no effect to wait for, so this asks the timer. */
    @Override
    void finish() {
      Object field = ReflectionTestUtils.getField(context.getBean(RelayCloseTimer.class), "timer");
      ThreadPoolExecutor timer = (ThreadPoolExecutor) Objects.requireNonNull(field);
      Patience.until("the timer has checked for peers", () -> timer.getCompletedTaskCount() > 0);
      local.append(List.of(Message.to(Shop.TOPIC).id("late")));
    }
  }

  /** Starts a job with two transactions, which commit only when Spring waits for it. */
  private static void startAppendingJob(ApplicationContext context) {
    JobExecutor jobs = context.getBean(JobExecutor.class);
    TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
    TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
    CompletableFuture<String> firstId = new CompletableFuture<>();
    jobs.execute(() -> {
      transactions.executeWithoutResult(_ -> {
        firstId.complete(outbox.append(Message.to(Shop.TOPIC)));
        jobs.springWaits.join();
      });
      transactions.executeWithoutResult(_ -> outbox.append(Message.to(Shop.TOPIC)));
    });
    Patience.until("the job runs", firstId::isDone);
  }

  private static int lanesOf(ApplicationContext context) {
    return context
        .getBean(RelayLifecycle.class)
        .relay()
        .flatMap(LateStart::startedResource)
        .map(OutboxRelay::lanes)
        .orElse(0);
  }

  /** A further instance on the shop's broker, for whose job Spring waits as long as it takes. */
  private Shop peerWith(Class<? extends BlockingJob> job, String database) {
    return new Shop(false)
        .with(job)
        .property("bowline.address", shop.broker.address())
        .property("spring.datasource.url", database)
        .property("spring.lifecycle.timeout-per-shutdown-phase", "1h");
  }

  private List<String> warnings() {
    return log.warnings().stream().filter(line -> line.contains("began to close")).toList();
  }

  @Test
  void theRelaySendsWhatAJobCommitsDuringTheShutdown() {
    shop.run(context -> {
      Patience.until("the relay has lanes", () -> lanesOf(context) > 0);
      startAppendingJob(context);
    });
    assertEquals(2, shop.broker.stored(Shop.TOPIC).size());
    assertEquals(List.of(), warnings());
  }

  @Test
  void commitsAfterTheRelayAreLoggedOnce() {
    shop.property(AWAIT_TERMINATION, "true").run(JobAtShutdownTest::startAppendingJob);
    assertEquals(List.of(), shop.broker.stored(Shop.TOPIC));
    assertThat(warnings()).singleElement().asString().contains("outbox trades", AWAIT_TERMINATION);
  }

  @Test
  void theRelayClosesDuringAJobThatTakesTooLong() {
    new Shop(false)
        .with(LongJob.class)
        .property("spring.lifecycle.timeout-per-shutdown-phase", "100ms")
        .run(_ -> {});
    assertEquals(1, warnings().size());
  }

  @Test
  void theRelayAlsoClosesDuringALongJobAfterARestart() {
    new Shop(false)
        .with(LongJob.class)
        .property("spring.lifecycle.timeout-per-shutdown-phase", "100ms")
        .run(context -> {
          context.getBean(LongJob.class).running = false;
          context.stop();
          context.start();
        });
    assertEquals(1, warnings().size());
  }

  @Test
  void aRelayLeavesALongJobsMessagesToAnotherInstanceWithoutAWarning() {
    String database = "jdbc:h2:mem:" + UUID.randomUUID();
    Shop closing = peerWith(LongJob.class, database);
    shop.property("spring.datasource.url", database)
        .run(staying -> {
          Patience.until("the first relay has lanes", () -> lanesOf(staying) > 0);
          closing.run(
              context -> Patience.until("the relays share them", () -> lanesOf(context) > 0));
          Patience.until("it is sent", () -> shop.broker.stored(Shop.TOPIC).size() == 1);
        });
    assertEquals(List.of(), warnings());
  }

  @Test
  void relaysWaitForALongJobIfOneOfTheirOutboxesHasNoPeer() {
    String database = "jdbc:h2:mem:" + UUID.randomUUID();
    Shop closing = peerWith(LocalOutboxJob.class, database);
    shop.property("spring.datasource.url", database)
        .run(staying -> {
          int lanes = staying.getBean(OutboxStore.class).lanes();
          Patience.until("the first relay has every lane", () -> lanesOf(staying) == lanes);
          closing.run(_ -> Patience.until("it gives some up", () -> lanesOf(staying) < lanes));
        });
    assertEquals(1, shop.broker.stored(Shop.TOPIC).size());
  }

  @Test
  void anEventIsLoggedIfOnlyItsCommitIsLate() {
    shop.run(context ->
        context
            .getBean(TransactionTemplate.class)
            .executeWithoutResult(_ -> {
              context.publishEvent(new Reminded(1));
              context.stop();
            }));
    assertEquals(1, warnings().size());
  }

  @Test
  void anInstanceThatLeavesTheRelayToOthersLogsNothing() {
    shop.property(AWAIT_TERMINATION, "true")
        .property("bowline.outbox.relay.enabled", "false")
        .run(JobAtShutdownTest::startAppendingJob);
    assertEquals(List.of(), warnings());
  }

  @Test
  void aRestartedContextLogsNothing() {
    shop.run(context -> {
      context.stop();
      context.start();
      context
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(_ -> context.publishEvent(new Reminded(1)));
      Patience.until("it is sent", () -> !shop.broker.stored(Shop.TOPIC).isEmpty());
    });
    assertEquals(1, shop.broker.stored(Shop.TOPIC).size());
    assertEquals(List.of(), warnings());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.examples.Breakpoint.Step;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryStore;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.engine.child.MemberProcessSettings;
import io.bowline.testkit.engine.child.ParentProcessChannel;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.Connected;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/** Consumers with a retry store in PostgreSQL, in this process or in one of their own. */
final class RetryingService implements AutoCloseable {
  private static final Duration BACKOFF = Duration.ofMillis(500);

  private final TransportConfig config;
  private final Transport transport;
  private final HikariDataSource database = new HikariDataSource();
  private final List<ReliableConsumer> consumers = new ArrayList<>();

  RetryingService(TransportConfig config, String databaseAddress) {
    this.config = config;
    transport = Transports.open(config);
    database.setJdbcUrl(databaseAddress);
    database.setMinimumIdle(1);
  }

  /** Starts a process with a member for each topic, which stops at that topic's step. */
  static ChildJvm inProcess(
      String broker, TransportConfig config, String database, List<FailingTopic> topics) {
    return ChildJvm.start(
        RetryingService.class,
        out -> {
          MemberProcessSettings.writeConfig(out, broker, config);
          out.writeUTF(database);
          out.writeInt(topics.size());
          for (FailingTopic topic : topics) {
            out.writeUTF(topic.folder().toString());
            out.writeUTF(topic.step().name());
          }
        });
  }

  /** Runs until it is killed, or its parent has ended. */
  public static void main(String[] arguments) throws IOException {
    ParentProcessChannel parent = ParentProcessChannel.takeOverStandardStreams();
    DataInputStream in = parent.input();
    RetryingService service =
        new RetryingService(MemberProcessSettings.readConfig(in, in.readUTF()), in.readUTF());
    for (int left = in.readInt(); left > 0; left--) {
      service.startUntilStep(new FailingTopic(Path.of(in.readUTF()), Step.valueOf(in.readUTF())));
    }
    parent.reportReady();
    parent.awaitStopRequest();
    Runtime.getRuntime().halt(0);
  }

  /** Starts a member that stops at the topic's step, until the test lets it proceed. */
  ReliableConsumer startUntilStep(FailingTopic topic) {
    return start(topic, new Breakpoint(topic.step(), topic::stop), builder -> builder);
  }

  ReliableConsumer start(FailingTopic topic, UnaryOperator<ConsumerBuilder> settings) {
    return start(topic, new Breakpoint(topic.step(), () -> {}), settings);
  }

  private ReliableConsumer start(
      FailingTopic topic, Breakpoint breakpoint, UnaryOperator<ConsumerBuilder> settings) {
    RetryStore store = JdbcRetryStore.in(breakpoint.wrap(DataSource.class, database));
    Connected broker = new Connected(breakpoint.wrap(Transport.class, transport), config, _ -> {});
    ConsumerBuilder member =
        new ConsumerBuilder(broker, topic.name(), topic.group())
            .retry(Retry.forever().backoff(BACKOFF, BACKOFF))
            .retryStore(breakpoint.wrap(RetryStore.class, store), Duration.ZERO);
    ReliableConsumer consumer =
        settings.apply(member).start(message -> topic.handle(message, breakpoint::retried));
    consumers.add(consumer);
    return consumer;
  }

  @Override
  public void close() {
    consumers.forEach(consumer -> consumer.close(Duration.ZERO));
    transport.close();
    database.close();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.fail;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.rabbitmq.RabbitManagement;
import io.bowline.rabbitmq.RabbitTransportProvider;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The shared RabbitMQ with a transport, a plain client and what tests do with them. */
public final class RabbitEnvironment implements AutoCloseable {
  private final BrokerServer server;
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final String topic = "it-" + UUID.randomUUID();
  private final Transport transport;
  private final Channel plain;

  public RabbitEnvironment() {
    this(Servers.rabbitmq());
  }

  public RabbitEnvironment(BrokerServer server) {
    this.server = server;
    this.transport = open(Map.of());
    this.plain = plainChannel();
  }

  public BrokerServer server() {
    return server;
  }

  public String topic() {
    return topic;
  }

  public Transport transport() {
    return transport;
  }

  /** A plain client's channel; open another after an error closed it. */
  public Channel plain() {
    return plain;
  }

  public TransportConfig config() {
    return Patience.config(server.address());
  }

  public RabbitManagement management() {
    return new RabbitManagement(config().properties().getOrDefault("management", ""));
  }

  public Transport open(Map<String, String> properties) {
    return open(config().properties(properties));
  }

  public Transport open(TransportConfig config) {
    Transport another = new RabbitTransportProvider().open(config);
    opened.add(another);
    return another;
  }

  public Channel plainChannel() {
    try {
      ConnectionFactory factory = new ConnectionFactory();
      RabbitSettings settings = RabbitSettings.of(config());
      factory.setAutomaticRecoveryEnabled(false);
      Connection connection = factory.newConnection(settings.hosts());
      opened.add(connection::abort);
      return connection.createChannel();
    } catch (Exception e) {
      throw new IllegalStateException("A plain client cannot connect", e);
    }
  }

  /** Makes the topic with one group, "g". */
  public void ensure(int lanes) {
    transport.admin().ensure(new TopicSpec(topic, lanes, List.of("g")));
  }

  public Subscription subscribe(LaneListener listener) {
    return transport.subscribe(new SubscriptionSpec(topic, "g", 100), listener);
  }

  public Outgoing message(int lane, String text) {
    return new Outgoing(
        UUID.randomUUID().toString(), topic, lane, "key", Map.of("h", "v"), text.getBytes(UTF_8));
  }

  /** Waits for this count in the first lanes of group "g"; a busy queue reports 0 meanwhile. */
  public void awaitStored(int messages, String in, int lanes) {
    Patience.until(
        messages + " messages are stored",
        () -> stored(in, lanes) == messages,
        () -> stored(in, lanes));
  }

  private long stored(String in, int lanes) {
    try {
      long sum = 0;
      for (int lane = 0; lane < lanes; lane++) {
        sum += plain.messageCount(RabbitNames.queue(in, "g", lane));
      }
      return sum;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Receipt confirmed(Outgoing message) {
    return result(transport.send(message));
  }

  public static Receipt result(CompletableFuture<Receipt> send) {
    try {
      return send.get(Patience.limit().toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw (TransportException) e.getCause();
    } catch (Exception e) {
      throw new IllegalStateException("No outcome within " + Patience.limit(), e);
    }
  }

  /** Sends until one fails; how. */
  public static TransportException failureOf(Supplier<CompletableFuture<Receipt>> send) {
    List<TransportException> failures = new ArrayList<>();
    Patience.until(
        "a send fails",
        () -> {
          try {
            result(send.get());
          } catch (TransportException e) {
            failures.add(e);
          }
          return !failures.isEmpty();
        });
    return failures.getFirst();
  }

  /** Whether a send ends CONFIRMED. */
  public static boolean isConfirmed(CompletableFuture<Receipt> send) {
    try {
      result(send);
      return true;
    } catch (TransportException _) {
      return false;
    }
  }

  /** Polls until one delivery came. */
  public static Delivery next(Subscription subscription) {
    List<Delivery> got = new ArrayList<>();
    Patience.until(
        "a delivery comes",
        () -> got.addAll(subscription.poll(1, Duration.ofMillis(200))) && !got.isEmpty());
    return got.getFirst();
  }

  /** Of a plain client's message that outlives a restart. */
  public static BasicProperties persistent(String id) {
    return new BasicProperties.Builder().deliveryMode(2).messageId(id).build();
  }

  public static String text(Delivery delivery) {
    return new String(delivery.body(), UTF_8);
  }

  /** Writes down what it hears. */
  public static final class Diary implements LaneListener {
    public final List<String> entries = new ArrayList<>();
    public final List<Loss> losses = new ArrayList<>();
    private final Map<String, Set<Integer>> lanes = new HashMap<>();

    @Override
    public void assigned(Set<Integer> more) {
      write("assigned", more);
    }

    @Override
    public void revoking(Set<Integer> fewer) {
      write("revoking", fewer);
    }

    @Override
    public void lost(Set<Integer> fewer) {
      write("lost", fewer);
    }

    @Override
    public void missed(Loss loss) {
      losses.add(loss);
    }

    /** All lanes of which it heard this. */
    public Set<Integer> lanes(String what) {
      return lanes.getOrDefault(what, Set.of());
    }

    private void write(String what, Set<Integer> some) {
      entries.add(what + " " + some);
      lanes.computeIfAbsent(what, _ -> new TreeSet<>()).addAll(some);
    }
  }

  @Override
  public void close() {
    for (AutoCloseable each : opened) {
      try {
        each.close();
      } catch (Exception e) {
        fail(e);
      }
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.Node;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a cluster is silent because its brokers advertise addresses that cannot be
 * reached, as in a container. Kafka's clients use the configured address only to learn those, and
 * report nothing but a timeout.
 */
public final class AdvertisedAddressProbe {
  private static final Logger LOG = LoggerFactory.getLogger(AdvertisedAddressProbe.class);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(3);
  private static final short METADATA_API_KEY = 3;

  /** A version of the metadata request that every supported broker understands. */
  private static final short METADATA_VERSION = 4;

  /** The most advertised addresses that are tried, since each may take some seconds. */
  private static final int MAX_TRIED_ADDRESSES = 3;

  private AdvertisedAddressProbe() {}

  /**
   * Says which advertised addresses accept no connection; empty if none was found.
   *
   * @param consumerFactory opens a consumer with the connection's TLS and login
   */
  public static Optional<String> describeUnreachableAddresses(
      KafkaClientSettings settings, Supplier<Consumer<byte[], byte[]>> consumerFactory) {
    Optional<String> host =
        settings.hosts().stream().filter(SecurityProtocolProbe::isListening).findFirst();
    if (host.isEmpty()) {
      return Optional.empty();
    }
    List<String> advertised;
    try {
      advertised =
          settings.securityProtocol().equals("PLAINTEXT")
              ? requestBrokers(host.get())
              : listReplicas(consumerFactory);
    } catch (IOException | RuntimeException e) {
      LOG.debug("{} does not say which addresses it advertises", host.get(), e);
      return Optional.empty();
    }
    List<String> unreachable =
        advertised.stream()
            .limit(MAX_TRIED_ADDRESSES)
            .filter(address -> !SecurityProtocolProbe.isListening(address))
            .toList();
    return unreachable.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%s answers, but sends clients to %s, which cannot be reached from here. Set advertised.listeners of the brokers to addresses that this service can reach"
                .formatted(host.get(), String.join(", ", unreachable)));
  }

  /** Asks without a client, none of which reveals the brokers of a cluster that has no topics. */
  private static List<String> requestBrokers(String host) throws IOException {
    ByteBuffer request = ByteBuffer.allocate(4 + 2 + 2 + 4 + 2 + 4 + 1);
    request.putInt(request.capacity() - 4);
    request.putShort(METADATA_API_KEY).putShort(METADATA_VERSION).putInt(1);
    request.putShort((short) 0).putInt(0).put((byte) 0); // no client id, no topics, create none
    try (Socket socket = SecurityProtocolProbe.connectTo(host)) {
      socket.getOutputStream().write(request.array());
      DataInputStream answer = new DataInputStream(socket.getInputStream());
      answer.readInt(); // the size
      if (answer.readInt() != 1) {
        throw new IOException("The answer is not that of a Kafka broker");
      }
      answer.readInt(); // the throttle time
      List<String> addresses = new ArrayList<>();
      for (int left = Math.min(answer.readInt(), MAX_TRIED_ADDRESSES); left > 0; left--) {
        answer.readInt(); // the broker's id
        addresses.add(readText(answer) + ":" + answer.readInt());
        readText(answer); // the rack
      }
      return addresses;
    }
  }

  private static String readText(DataInputStream answer) throws IOException {
    return new String(answer.readNBytes(Math.max(0, answer.readShort())), UTF_8);
  }

  /** Unlike the admin client, a consumer returns what the configured address has answered. */
  private static List<String> listReplicas(Supplier<Consumer<byte[], byte[]>> consumerFactory) {
    try (Consumer<byte[], byte[]> consumer = consumerFactory.get()) {
      return consumer.listTopics(LOOKUP_TIMEOUT).values().stream()
          .flatMap(List::stream)
          .flatMap(partition -> Stream.of(partition.replicas()))
          .filter(Predicate.not(Node::isEmpty))
          .map(node -> node.host() + ":" + node.port())
          .distinct()
          .toList();
    }
  }
}

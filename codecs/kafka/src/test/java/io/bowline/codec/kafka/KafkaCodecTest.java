// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.codec.kafka.KafkaCodec.Failure;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Undecodable;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With Apicurio's serializers, a stub of its registry, and a broker in memory. */
final class KafkaCodecTest {
  private static final String TOPIC = "orders";
  private static final String DEAD = "dead";
  private static final String GROUP = "billing";

  private final InMemoryBroker broker = InMemoryBroker.named("codec-" + UUID.randomUUID());
  @AutoClose private final RegistryStub registry = new RegistryStub();
  @AutoClose private final Bowline bowline = Bowline.connect(broker.address());
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final List<Received> received = new CopyOnWriteArrayList<>();

  @BeforeEach
  void createTopics() {
    bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(1).groups(GROUP).deadLetters(DEAD));
  }

  @ParameterizedTest
  @EnumSource
  void bothDirectionsHaveThePlainSerializersBytesAlsoAfterAReplay(Format format) {
    Object value = format.value("arabica");
    Headers headers = new RecordHeaders();
    byte[] body = format.serializer(registry.url()).serialize(TOPIC, headers, value);
    assertEquals(format.hasIdInHeader(), headers.lastHeader(Format.ID_HEADER) != null);
    Object plainValue = format.deserializer(registry.url()).deserialize(TOPIC, headers, body);
    Message plain = order().body(body);
    for (Header header : headers) {
      plain = plain.binaryHeader(header.key(), header.value());
    }
    AtomicBoolean fixed = new AtomicBoolean();
    consumer()
        .start(message -> {
          received.add(message);
          if (!fixed.get()) {
            throw new Unprocessable("not yet");
          }
        });

    try (KafkaCodec<Object> codec = codec(format)) {
      producer.send(plain).join();
      producer.send(order().body(value, codec)).join();
      Patience.until("both are dead", () -> deadLetters().size() == 2);
      fixed.set(true);
      assertEquals(2, bowline.replay(DEAD, GROUP).all().run(Patience.limit()).replayed());
      Patience.until("both are replayed", () -> received.size() == 4);

      for (Received message : received) {
        Headers seen = SerializerHeaders.toKafkaHeaders(message.raw().headers());
        assertArrayEquals(body, message.body());
        assertEquals(Format.ofSerializer(headers), Format.ofSerializer(seen));
        assertEquals(plainValue.toString(), message.body(codec).toString());
        assertTrue(message.body(codec).toString().contains("arabica"));
      }
    }
  }

  @Test
  void repeatedNullAndRemovedHeadersAreThoseOfThePlainSerializer() {
    Map<String, String> earlier = Map.of("hop", "0", "stale", "x", "schema", "1", "own", "y");
    Headers plain = new RecordHeaders();
    earlier.forEach((name, value) -> plain.add(name, value.getBytes(UTF_8)));
    new RepeatingSerializer().serialize(TOPIC, plain, "arabica");
    consumer().start(received::add);

    KafkaCodec<String> codec = KafkaCodec.of(new RepeatingSerializer(), null);
    producer.send(order().headers(earlier).body("arabica", codec)).join();

    Patience.until("it is handled", () -> !received.isEmpty());
    Headers seen = SerializerHeaders.toKafkaHeaders(received.getFirst().raw().headers());
    assertEquals(Format.ofSerializer(plain), Format.ofSerializer(seen));
  }

  @Test
  void aHeaderIsNotReadAgainForEachOtherHeader() {
    assertEquals(readsOfAddedHeader(1), readsOfAddedHeader(100));
  }

  private int readsOfAddedHeader(int otherHeaders) {
    AtomicInteger reads = new AtomicInteger();
    Header counting =
        new RecordHeader("schema", new byte[1]) {
          @Override
          public String key() {
            reads.incrementAndGet();
            return super.key();
          }
        };
    Serializer<String> adding =
        new StringSerializer() {
          @Override
          public byte[] serialize(String topic, Headers headers, String value) {
            headers.add(counting);
            return serialize(topic, value);
          }
        };
    Message message = order();
    for (int other = 0; other < otherHeaders; other++) {
      message = message.header("other-" + other, "x");
    }
    assertTrue(
        KafkaCodec.of(adding, null).write("arabica", message).headers().containsKey("schema"));
    return reads.get();
  }

  @ParameterizedTest
  @EnumSource
  void bodiesThatCanNeverBeReadAreDeadLetteredAtOnce(Format format) {
    try (KafkaCodec<Object> codec = codec(format)) {
      Message good = order().body(format.value("s3cret"), codec);
      List<Message> bad =
          List.of(
              order().text("s3cret"),
              order().body(new byte[0]),
              order().withoutBody(),
              good.body(Arrays.copyOf(good.body(), good.body().length - 1)),
              format.withUnknownId(good));
      consumer().start(Handler.typed(codec, (_, message) -> received.add(message)));
      bad.forEach(message -> producer.send(message).join());
      producer.send(good).join();

      Patience.until("the good one is handled", () -> !received.isEmpty(), this::deadLetters);
      assertEquals(bad.size(), deadLetters().size());
      for (Outgoing letter : deadLetters()) {
        String headers = letter.headers().toString();
        assertEquals("1", letter.headers().get(DeadLetterHeaders.ATTEMPTS), headers);
        assertFalse(headers.contains("s3cret"), headers);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {RegistryStub.DISCONNECTS, 401, 429, 503})
  void anUnavailableRegistryUsesNoAttempt(int status) {
    Format format = Format.AVRO_ID_IN_BODY;
    Object value = format.value("arabica");
    try (KafkaCodec<Object> codec = codec(format)) {
      registry.answers(status);
      assertThrows(Postponed.class, () -> order().body(value, codec));
      registry.answers(RegistryStub.HEALTHY);
      producer.send(order().body(value, codec)).join();

      registry.answers(status);
      consumer().start(Handler.typed(codec, (_, message) -> received.add(message)));
      Patience.until(
          "it was tried more often than it has attempts",
          () -> registry.refused() > 8 || !deadLetters().isEmpty());
      assertEquals(List.of(), deadLetters());
      registry.answers(RegistryStub.HEALTHY);
      Patience.until("it is handled", () -> received.size() == 1);
    }
  }

  @ParameterizedTest
  @CsvSource({"0,true", "401,true", "503,true", "400,false", "404,false"})
  void anOutageIsRecognisedByAnOwnRequestWithHttpUrlConnection(int status, boolean outage) {
    registry.answers(status);
    KafkaCodec<byte[]> codec =
        asking(schema -> {
          try (InputStream in = schema.toURL().openStream()) {
            return in.readAllBytes();
          }
        });
    Exception thrown = assertThrows(RuntimeException.class, () -> letter().body(codec));
    assertEquals(outage ? Postponed.class : SerializationException.class, thrown.getClass());
  }

  @Test
  void aConnectionThatTheRegistryClosesIsAnOutageForTheJdksHttpClient() {
    registry.answers(RegistryStub.DISCONNECTS);
    HttpClient client = HttpClient.newHttpClient();
    KafkaCodec<byte[]> codec =
        asking(schema ->
            client.send(HttpRequest.newBuilder(schema).build(), BodyHandlers.ofByteArray()).body());
    assertThrows(Postponed.class, () -> letter().body(codec));
  }

  @ParameterizedTest
  @CsvSource({"401,<html>Log in</html>", "500,<html>Error</html>", "502,<html>Bad gateway</html>"})
  void anErrorPageOfAProxyIsAnOutage(int status, String page) {
    Format format = Format.AVRO_ID_IN_BODY;
    try (KafkaCodec<Object> codec = codec(format)) {
      Received message = receivedWith(order().body(format.value("arabica"), codec).body());
      registry.answers(status, page);
      assertThrows(Postponed.class, () -> message.body(codec));
    }
  }

  /** A wrong URL or a proxy answers so for every message. */
  @Test
  void aNotFoundThatIsNotTheRegistrysOwnIsNoUnknownId() {
    Format format = Format.AVRO_ID_IN_BODY;
    try (KafkaCodec<Object> codec = codec(format)) {
      Received message = receivedWith(order().body(format.value("arabica"), codec).body());
      registry.answers(404, "{\"message\":\"No route\"}");
      Exception thrown = assertThrows(RuntimeException.class, () -> message.body(codec));
      assertFalse(thrown instanceof Undecodable, thrown::toString);
    }
  }

  @Test
  void anIoExceptionOfAParserIsNoOutage() {
    KafkaCodec<byte[]> codec =
        asking(_ -> new GZIPInputStream(new ByteArrayInputStream(new byte[9])).readAllBytes());
    assertThrows(SerializationException.class, () -> letter().body(codec));
  }

  @Test
  void aDeserializerCanPostponeByItself() {
    KafkaCodec<byte[]> codec =
        asking(_ -> {
          throw new Postponed("the registry answered 503");
        });
    assertThrows(Postponed.class, () -> letter().body(codec));
  }

  private interface Request {
    byte[] to(URI schema) throws Exception;
  }

  /** With a deserializer that wraps whatever its request throws. */
  private KafkaCodec<byte[]> asking(Request request) {
    return KafkaCodec.of(
        null,
        (_, _) -> {
          try {
            return request.to(URI.create(registry.url() + "/ids/globalIds/1"));
          } catch (Exception failure) {
            throw new SerializationException("registry", failure);
          }
        });
  }

  @Test
  void theDeserializerOfADeadLetterGetsTheTopicOfItsOriginal() {
    KafkaCodec<String> topics = KafkaCodec.of(null, (topic, _) -> topic);
    assertEquals(TOPIC, letter().body(topics));
  }

  @Test
  void unknownExceptionsAreRetriedUnlessARuleClassifiesThem() {
    KafkaCodec<String> codec =
        KafkaCodec.of(
            null,
            (_, _) -> {
              throw new ArithmeticException();
            });
    assertThrows(ArithmeticException.class, () -> letter().body(codec));
    KafkaCodec<String> strict =
        codec.when(ArithmeticException.class::isInstance, Failure.UNDECODABLE);
    assertThrows(Undecodable.class, () -> letter().body(strict));
  }

  @Test
  void aTombstoneIsUndecodableThoughTheDeserializerFailsOnIt() {
    KafkaCodec<Integer> codec = KafkaCodec.of(null, (_, body) -> body.length);
    consumer().start(Handler.typed(codec, (_, message) -> received.add(message)));

    producer.send(order().withoutBody()).join();

    Patience.until("it is dead", () -> !deadLetters().isEmpty());
    String reason =
        String.valueOf(deadLetters().getFirst().headers().get(DeadLetterHeaders.REASON));
    assertTrue(reason.contains("it is a tombstone"), reason);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSlowDeserializerDelaysOtherThreadsUnlessTheCodecIsConcurrent(boolean concurrent) {
    CompletableFuture<String> answer = new CompletableFuture<>();
    AtomicInteger calls = new AtomicInteger();
    KafkaCodec<String> plain =
        KafkaCodec.of(null, (_, _) -> calls.incrementAndGet() == 1 ? answer.join() : "fast");
    KafkaCodec<String> codec =
        (concurrent ? plain.concurrent() : plain).when(_ -> false, Failure.RETRIED);
    Thread slow = new Thread(() -> codec.decode(letter()));
    Thread other = new Thread(() -> codec.decode(letter()));

    try {
      slow.start();
      Patience.until("the slow call runs", () -> calls.get() == 1);
      other.start();
      Patience.until(
          "the other one waits or has ended",
          () -> !other.isAlive() || other.getState() == Thread.State.WAITING);
      assertEquals(concurrent ? 2 : 1, calls.get());
    } finally {
      answer.complete("slow");
    }
    Patience.until("both were called", () -> calls.get() == 2);
  }

  @Test
  void aNullBodyIsATombstone() {
    KafkaCodec<String> codec = KafkaCodec.of(new StringSerializer(), null);
    assertFalse(codec.write(null, order()).raw().orElseThrow().hasBody());
  }

  @Test
  void aClosedCodecPostpones() {
    KafkaCodec<String> codec = KafkaCodec.of(null, new StringDeserializer());
    codec.close();
    assertThrows(Postponed.class, () -> letter().body(codec));
  }

  @Test
  void aMissingOrWrongClassIsNamed() {
    says("got neither", () -> KafkaCodec.configured(Map.of()));
    says("no.Such", () -> KafkaCodec.configured(Map.of("value.serializer", "no.Such")));
    says(
        "value.deserializer",
        () -> KafkaCodec.configured(Map.of("value.deserializer", StringSerializer.class)));
  }

  @Test
  void classesAreFoundThoughTheContextClassLoaderDoesNotKnowThem() throws Exception {
    Map<String, String> properties = Map.of("value.serializer", StringSerializer.class.getName());
    FutureTask<KafkaCodec<String>> codec =
        new FutureTask<>(() -> KafkaCodec.configured(properties));
    Thread foreign = new Thread(codec);
    foreign.setContextClassLoader(ClassLoader.getPlatformClassLoader());
    foreign.start();

    assertArrayEquals(new byte[] {'a'}, order().body("a", codec.get()).body());
  }

  private static void says(String text, Executable call) {
    Exception refused = assertThrows(IllegalArgumentException.class, call);
    assertTrue(refused.toString().contains(text), refused::toString);
  }

  private KafkaCodec<Object> codec(Format format) {
    return KafkaCodec.of(format.serializer(registry.url()), format.deserializer(registry.url()));
  }

  private ConsumerBuilder consumer() {
    Duration pause = Duration.ofMillis(1);
    return bowline
        .consumer(TOPIC, GROUP)
        .deadLetters(DEAD)
        .retry(Retry.attempts(2).backoff(pause, pause));
  }

  private List<Outgoing> deadLetters() {
    return broker.stored(DEAD).stream()
        .filter(stored -> stored.headers().containsKey(DeadLetterHeaders.REASON))
        .toList();
  }

  private static Message order() {
    return Message.to(TOPIC).key("anna");
  }

  private static Received receivedWith(byte[] body) {
    return Received.of(new Origin(TOPIC, 0, "0", "id"), null, Map.of(), body);
  }

  private static Received letter() {
    Map<String, String> headers = Map.of(DeadLetterHeaders.TOPIC, TOPIC);
    return Received.of(new Origin(DEAD, 0, "0", "id"), null, headers, new byte[1]);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ValueCodecs;
import io.bowline.twins.WrongEvents;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;

/** The body of a declared event has its data and nothing else, with either Jackson. */
final class EventBodiesTest {
  @BowlineEvent(topic = Billing.TOPIC, key = "customer", type = "fluent")
  static class Fluent {
    private final String customer;

    Fluent(String customer) {
      this.customer = customer;
    }

    String customer() {
      return customer;
    }
  }

  @BowlineEvent(type = "bean")
  static class WithGetter extends Fluent {
    private int hashCode;

    WithGetter() {
      super("anna");
    }

    public String getCustomer() {
      return customer();
    }

    int cachedHash() {
      return ++hashCode;
    }
  }

  @BowlineEvent(type = "partial")
  static class Partial extends WithGetter {
    private final long cents;

    Partial(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }
  }

  @BowlineEvent(type = "ignoring")
  @JsonIgnoreProperties("cents")
  static class Ignoring extends Partial {
    Ignoring() {
      super(1);
    }
  }

  @BowlineEvent(type = "renaming")
  static class Renaming extends Fluent {
    Renaming() {
      super("anna");
    }

    public String getBuyer() {
      return customer();
    }
  }

  @BowlineEvent(type = "text")
  static class AsText extends Fluent {
    AsText() {
      super("anna");
    }

    @JsonValue
    String text() {
      return customer();
    }
  }

  static final class Money {
    private final long cents;

    Money(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }
  }

  @BowlineEvent(topic = Billing.TOPIC, type = "priced")
  record Priced(@Nullable Money price) {}

  @BowlineEvent(topic = Billing.TOPIC, type = "ping")
  record Ping() {}

  @JsonIgnoreType
  record Session() {}

  @BowlineEvent(topic = Billing.TOPIC, type = "visited")
  record Visited(String page, Session session) {}

  @BowlineEvent(type = "flagged")
  static class Flagged extends WithGetter {
    private final boolean isPaid;
    private final Session session;

    Flagged(boolean isPaid, Session session) {
      this.isPaid = isPaid;
      this.session = session;
    }

    public boolean isPaid() {
      return isPaid;
    }

    private Session session() {
      return session;
    }

    @Override
    public String toString() {
      return "flagged in " + session();
    }
  }

  @BowlineEvent(type = "checked")
  static class Checked extends Fluent {
    Checked() {
      super("anna");
    }

    public boolean isGuest() {
      return customer().isEmpty();
    }
  }

  @BowlineEvent(type = "joining")
  static class Joining extends Fluent {
    private final String city;

    Joining(String city) {
      super("anna");
      this.city = city;
    }

    String city() {
      return city;
    }

    public String getAddress() {
      return customer() + ", " + city();
    }
  }

  @BowlineEvent(type = "marked")
  static class Marked extends WithGetter {
    private boolean handled;

    boolean handled() {
      return handled;
    }

    void handled(boolean now) {
      handled = now;
    }
  }

  private static String body(ApplicationContext context, Object event) {
    return new String(
        context.getBean(BowlineSender.class).message(event).body(), StandardCharsets.UTF_8);
  }

  private static void assertRefused(ApplicationContext context, Object event, String reason) {
    assertThat(assertThrows(IllegalArgumentException.class, () -> body(context, event)))
        .hasMessageContaining(reason);
  }

  @Test
  void aClassWithDataIsNotWrittenAsAnEmptyObject() {
    new Billing()
        .run(context -> {
          assertRefused(context, new Fluent("anna"), "[customer] of " + Fluent.class.getName());
          assertRefused(context, new Priced(new Money(1)), "[cents] of " + Money.class.getName());
        });
  }

  @BowlineEvent(type = "stamped")
  static class Stamped extends Fluent {
    private final UUID eventId = UUID.randomUUID();
    @JsonProperty final UUID traceId = UUID.randomUUID();
    @JsonUnwrapped public Counted counted = new Counted(1);
    @JsonIgnore int ignored;
    transient int cached;
    Session session = new Session();

    @JsonCreator
    Stamped(@JsonProperty("customer") String customer) {
      super(customer);
    }

    public String getCustomer() {
      return customer();
    }

    public UUID getEventId() {
      return eventId;
    }
  }

  @Test
  void aFieldThatIsNotWrittenOrNotReadBackGetsOneWarning() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing()
          .with("spring.jackson.mapper.allow-final-fields-as-mutators=false")
          .run(context -> {
            for (Object event : List.of(new Checked(), new Partial(1), new Stamped("anna"))) {
              body(context, event);
              body(context, new Nesting(event));
            }
          });
      assertThat(log.warnings())
          .anyMatch(
              line -> line.contains("without the fields [customer] of " + Checked.class.getName()))
          .anyMatch(line ->
              line.contains("without the fields [cents, hashCode] of " + Partial.class.getName()))
          .filteredOn(line -> line.contains("Stamped"))
          .singleElement()
          .asString()
          .contains("[eventId]", "cannot set them");
    }
  }

  @BowlineEvent(topic = Billing.TOPIC, type = "nesting")
  record Nesting(Object content) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  static final class Free {
    final long fee = 0;
    final String label = "free";
  }

  static final class Basket {
    final List<String> articles = new ArrayList<>();
  }

  static final class Tally {
    final AtomicLong count = new AtomicLong();
  }

  static final class Occurrence {
    final UUID id = UUID.randomUUID();
  }

  @Test
  void aConstantIsNoDataButAFinalFieldThatVariesIs() {
    new Billing()
        .run(context -> {
          assertEquals("{\"content\":{}}", body(context, new Nesting(new Free())));
          assertRefused(context, new Nesting(new Basket()), "[articles]");
          assertRefused(context, new Nesting(new Tally()), "[count]");
          assertRefused(context, new Nesting(new Occurrence()), "[id]");
        });
  }

  @Test
  void fieldsThatAreIgnoredOrWrittenInAnotherWayAreNoLoss() {
    new Billing()
        .run(context -> {
          assertEquals("{\"customer\":\"anna\"}", body(context, new WithGetter()));
          assertEquals("{\"customer\":\"anna\"}", body(context, new Ignoring()));
          assertEquals("{\"buyer\":\"anna\"}", body(context, new Renaming()));
          assertEquals("\"anna\"", body(context, new AsText()));
          assertEquals("{\"price\":null}", body(context, new Priced(null)));
          assertEquals("{}", body(context, new Ping()));
          assertThat(body(context, new Joining("Oslo"))).contains("anna, Oslo");
          assertThat(body(context, new Marked())).contains("anna");
          assertEquals("{\"page\":\"a\"}", body(context, new Visited("a", new Session())));
          assertThat(body(context, new Flagged(true, new Session()))).contains("true");
        });
    new Billing()
        .with("spring.jackson.visibility.field=any")
        .run(context -> assertEquals("{\"customer\":\"anna\"}", body(context, new Fluent("anna"))));
  }

  @Test
  void anApplicationEventIsRefusedUnlessItHidesItsSource() {
    new Billing()
        .run(context -> {
          assertRefused(context, new WrongEvents.WithSource(), "its source would be sent too");
          assertThat(body(context, new WrongEvents.WithoutSource())).doesNotContain("source");
        });
  }

  @JsonIgnoreProperties("source")
  interface WithoutSource {}

  static class MixIn implements ValueCodecs {
    @Override
    public Codec<?> of(Type type) {
      return JacksonCodec.of(
          (Class<?>) type,
          JacksonCodec.mapper()
              .rebuild()
              .addMixIn(ApplicationEvent.class, WithoutSource.class)
              .build());
    }
  }

  @Test
  void aMixInMayHideTheSource() {
    new Billing(MixIn.class)
        .run(context ->
            assertThat(body(context, new WrongEvents.WithSource())).doesNotContain("source"));
  }

  @BowlineEvent(topic = Billing.TOPIC, key = "customer", type = "keyed")
  record Keyed(String id, String customer) {}

  @BowlineEvent(topic = Billing.TOPIC, key = "customer", type = "anonymous")
  record Anonymous(String id, @JsonIgnore String customer) {}

  @BowlineEvent(topic = Billing.TOPIC, type = "counted")
  record Counted(int left) {}

  static class Reading extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Keyed event) {
      seen().add(event.id());
    }

    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Anonymous event) {
      seen().add(event.id());
    }

    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Counted event) {
      seen().add(event.left());
    }
  }

  @Test
  void aMessageOfTheRightTypeIsADeadLetterOnlyIfItLacksAllFields() {
    Message wrapped = Billing.order("{\"schema\":{},\"payload\":{\"id\":\"1\"}}");
    Message keyless = Billing.order("{\"id\":\"2\"}");
    Billing billing = new Billing(Reading.class);
    billing.run(_ -> {
      assertEquals(
          List.of("2", "2"),
          billing.handle(wrapped.type("keyed"), keyless.type("keyed"), keyless.type("anonymous")));
      assertThat(billing.deadLetters())
          .hasSize(1)
          .allMatch(reason -> reason.contains("its key 'customer' is null"));
    });
  }

  @BowlineEvent(topic = Billing.TOPIC, key = "customer", type = "cleared")
  @JsonIgnoreProperties("customer_id")
  record Cleared(@JsonProperty("customer_id") @Nullable String customer, @Nullable String reason) {}

  static class Clearing extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void on(Cleared event) {
      seen().add(event);
    }
  }

  @Test
  void anEventThatLeavesOutItsKeyMayBeEmptyIfItsMessageNamesItsType() {
    Billing billing = new Billing(Clearing.class);
    billing.run(context -> {
      Message own = context.getBean(BowlineSender.class).message(new Cleared("anna", null));
      assertEquals(
          List.of(new Cleared(null, null)), billing.handle(own, Billing.order("{\"payload\":{}}")));
      assertThat(billing.deadLetters())
          .singleElement()
          .asString()
          .contains("its key 'customer' is null");
    });
  }

  static class EmptyEvents implements ValueCodecs {
    @Override
    public Codec<?> of(Type type) {
      return new Codec<Cleared>() {
        @Override
        public String contentType() {
          return "application/octet-stream";
        }

        @Override
        public byte[] encode(Cleared event) {
          return new byte[0];
        }

        @Override
        public Cleared decode(Received message) {
          return new Cleared(null, null);
        }
      };
    }
  }

  @Test
  void anOwnCodecMayReadAnEmptyBodyAsAnEmptyEvent() {
    Billing billing = new Billing(Clearing.class, EmptyEvents.class);
    billing.run(
        _ -> assertEquals(List.of(new Cleared(null, null)), billing.handle(Billing.order(""))));
  }

  @Test
  void aMapperThatIsToldToAcceptAMissingPrimitiveDoes() {
    Billing billing =
        new Billing(Reading.class)
            .with("spring.jackson.deserialization.fail-on-null-for-primitives=false");
    billing.run(_ -> assertEquals(List.of(0), billing.handle(Billing.order("{}").type("counted"))));
  }

  static final class Prefixed {
    @JsonProperty("city")
    String town = "Oslo";

    String mName = "anna";
    public Exception failure = new IllegalStateException();

    public String getCity() {
      return town;
    }

    public String getName() {
      return mName;
    }

    public void setName(String name) {
      mName = name;
    }
  }

  @Test
  void aFieldThatArrivesUnderAnotherNameOrBelongsToTheJdkGetsNoWarning() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing()
          .run(context ->
              assertThat(body(context, new Nesting(new Prefixed()))).contains("Oslo", "anna"));
      assertThat(log.warnings())
          .noneMatch(line -> line.contains("$Prefixed") || line.contains("] of java."));
    }
  }

  record Attributes(String specversion, String data) {}

  static final class Envelope {
    @JsonUnwrapped public Attributes attributes = new Attributes("", "");
  }

  @Test
  void theEnvelopeOfACloudEventMayBeUnwrapped() {
    Received message =
        Received.of(
            new Received.Origin(Billing.TOPIC, 0, "0", "1"),
            null,
            Map.of(Codec.CONTENT_TYPE, "application/cloudevents+json"),
            "{\"specversion\":\"1.0\",\"data\":\"tea\"}".getBytes(StandardCharsets.UTF_8));
    new Billing()
        .run(context -> {
          Object read = message.body(context.getBean(ValueCodecs.class).of(Envelope.class));
          assertEquals(new Attributes("1.0", "tea"), ((Envelope) read).attributes);
        });
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.codec.Jackson2Codec;
import io.bowline.spring.engine.codec.Jackson3Codecs;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;

/** A listener gets what was sent, or the message is refused, whichever codec reads it. */
final class MisreadEventsTest {
  private final StandardEnvironment environment = new StandardEnvironment();
  private final JsonMapper jackson3 = JsonMapper.builder().build();
  private final ObjectMapper jackson2 =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  enum Size {
    SMALL,
    LARGE
  }

  record Line(@Nullable Long unitCents) {}

  @BowlineEvent(topic = "orders", type = "misread.priced")
  @JsonIgnoreProperties(ignoreUnknown = true)
  static class Priced {
    @JsonAlias("price")
    public long cents;

    public int parcels = 1;
    public @Nullable Long discountCents;
    public @Nullable Boolean gift;
    public @Nullable Size size;
    public List<Line> lines = List.of();

    public int getLineCount() {
      return lines.size();
    }
  }

  private List<Codec<?>> springCodecs() {
    return List.of(
        new Jackson2Codec(jackson2, Priced.class, environment),
        new Jackson3Codecs(() -> jackson3, environment, null).of(Priced.class));
  }

  private List<Codec<?>> allCodecs() {
    return List.of(JacksonCodec.of(Priced.class), springCodecs().get(0), springCodecs().get(1));
  }

  private static Priced read(Codec<?> codec, String json) {
    return (Priced) codec.decode(toMessage(json));
  }

  private static Received toMessage(String json) {
    Received.Origin origin = new Received.Origin("orders", 0, "0", "0");
    return Received.of(origin, null, Map.of(), json.getBytes(UTF_8));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"cents": 9, "discount_cents": 50}            | has 'discountCents' in another spelling
          {"cents": 9, "DiscountCents": 50}             | has 'discountCents' in another spelling
          {"cents": 9, "lines": [{"unit_cents": 50}]}   | has 'unitCents' in another spelling
          {"amountInCents": 950}                        | has 'cents' perhaps under another name
          {"cents": 9.5}                                | Priced
          {"cents": 9, "discountCents": ""}             | Priced
          {"cents": null}                               | Priced
          {"cents": 9, "gift": 1}                       | Priced
          {"cents": 9, "size": 1}                       | Priced
          {"cents": 9} {"cents": 10}                    | Priced
          """)
  void aBodyThatWouldBeMisreadIsRefused(String json, String cause) {
    for (Codec<?> codec : allCodecs()) {
      assertThatThrownBy(() -> read(codec, json), "by %s", codec)
          .isInstanceOf(Undecodable.class)
          .hasMessageContaining(cause);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"cents": 9, "weight": 3, "note": "new"}                  | 9
          {"cents": 9, "discountCents": 5, "discount_cents": 5}     | 9
          {"cents": 9, "discount_cents": null}                      | 9
          {"price": 9, "weight": 3}                                 | 9
          {"price": 0, "weight": 3}                                 | 0
          {"Cents": 0, "weight": 3}                                 | 0
          {"lines": [{}], "lineCount": 1}                           | 0
          {"cents": 9, "_size": 2}                                  | 9
          {"cents": "9"}                                            | 9
          {"discountCents": 5, "note": "zeros are left out"}        | 0
          """)
  void aBodyThatLosesNothingIsRead(String json, long cents) {
    for (Codec<?> codec : allCodecs()) {
      assertEquals(cents, read(codec, json).cents, codec::toString);
    }
  }

  @Test
  void aMapperThatIgnoresCaseReadsABodyThatLeavesOutZeros() {
    JsonMapper anyCase =
        JacksonCodec.mapper()
            .rebuild()
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
            .build();

    assertEquals(2, read(JacksonCodec.of(Priced.class, anyCase), "{\"Parcels\": 2}").parcels);
  }

  record Order(
      @JsonDeserialize(using = LineReader.class)
          @com.fasterxml.jackson.databind.annotation.JsonDeserialize(using = OlderLineReader.class)
          Line line) {}

  static class LineReader extends ValueDeserializer<Line> {
    @Override
    public Line deserialize(JsonParser parser, DeserializationContext context) {
      return new Line(context.readTree(parser).get("unit_cents").asLong());
    }
  }

  static class OlderLineReader extends JsonDeserializer<Line> {
    @Override
    public Line deserialize(
        com.fasterxml.jackson.core.JsonParser parser,
        com.fasterxml.jackson.databind.DeserializationContext context)
        throws IOException {
      return new Line(context.readTree(parser).get("unit_cents").asLong());
    }
  }

  @Test
  void aPropertyWithADeserializerOfItsOwnMayHaveAnySpelling() {
    Received message = toMessage("{\"line\": {\"unit_cents\": 50}}");
    Order sent = new Order(new Line(50L));

    assertEquals(sent, JacksonCodec.of(Order.class).decode(message));
    assertEquals(sent, new Jackson2Codec(jackson2, Order.class, environment).decode(message));
  }

  @Test
  void whatTheApplicationHasSetIsObeyed() {
    Map<String, Object> set = Map.of("spring.jackson.deserialization.accept-float-as-int", "true");
    environment.getPropertySources().addFirst(new MapPropertySource("test", set));

    springCodecs().forEach(codec -> assertEquals(9, read(codec, "{\"cents\": 9.5}").cents));
  }

  @Test
  void theMapperOfTheApplicationStaysAsItWas() throws Exception {
    springCodecs().forEach(codec -> read(codec, "{\"cents\": 9}"));
    String lenient = "{\"cents\": 9.5, \"gift\": 1}";

    assertEquals(9, jackson2.readValue(lenient, Priced.class).cents);
    assertEquals(9, jackson3.readValue(lenient, Priced.class).cents);
  }

  static class Texts extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, deadLetters = Billing.DEAD)
    void note(List<String> texts) {
      seen().addAll(texts);
    }
  }

  @Test
  void aBatchOfTextsRefusesAListThatWasSentAsOneValue() {
    String list = "[\"tea\", \"jam\"]";
    Billing billing = new Billing(Texts.class);
    billing.run(_ -> {
      billing.handle(
          Billing.order(list).header(Codec.CONTENT_TYPE, "application/json"),
          Billing.order("{}").header(Codec.CONTENT_TYPE, "application/json"),
          Billing.order("[urgent] tea"));
      assertEquals(List.of("{}", "[urgent] tea"), billing.seen());
      assertThat(billing.deadLetters()).singleElement().asString().contains("Java array");
    });
  }
}

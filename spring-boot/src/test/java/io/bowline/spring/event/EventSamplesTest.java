// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.spring.Billing;
import io.bowline.spring.ValueCodecs;
import io.bowline.testkit.EventSamples;
import io.bowline.versions.EventVersions.Accepted;
import io.bowline.versions.EventVersions.Cancelled;
import io.bowline.versions.EventVersions.Placed;
import io.bowline.versions.EventVersions.PlacedWithChannel;
import io.bowline.versions.EventVersions.PlacedWithConstant;
import io.bowline.versions.EventVersions.PlacedWithPrimitive;
import io.bowline.versions.EventVersions.PlacedWithUnit;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** The test kit's check of sample events, which is tested here to meet both Jacksons. */
final class EventSamplesTest {
  private static final Placed PLACED = new Placed("anna", "EUR");

  private final Path folder;

  EventSamplesTest(@TempDir Path folder) {
    this.folder = folder;
  }

  private void verify(Object... samples) {
    EventSamples.verify(folder, JacksonCodec::of, samples);
  }

  private void assertFinds(Object sample, String finding) {
    assertThat(assertThrows(AssertionError.class, () -> verify(sample)))
        .hasMessageContaining(finding);
  }

  private List<String> files() throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      return all.filter(Files::isRegularFile)
          .map(one -> folder.relativize(one).toString().replace('\\', '/'))
          .sorted()
          .toList();
    }
  }

  static final class Line {
    public String article = "tea";
    long discount;
  }

  record Basket(List<Line> lines) {}

  @Test
  void aForgottenGetterIsFoundAtAnyDepthAndNothingIsKept() throws IOException {
    Line line = new Line();
    line.discount = 5;
    assertFinds(
        new Basket(List.of(line)),
        "Basket.lines[0].discount is sent as 5 (Long), but arrives as 0");
    assertEquals(List.of(), files());
  }

  @Test
  void aRenamedFieldANewPrimitiveAndAVanishedTypeAreFound() {
    verify(PLACED);
    assertFinds(new PlacedWithUnit("anna", "EUR"), "loses [currency=EUR]");
    assertFinds(new PlacedWithPrimitive("anna", "EUR", 5), "can no longer read it");
    assertFinds(new Cancelled("anna"), "no sample has this topic and type name");
  }

  @Test
  void aNewFieldAddsAFileAndCannotBeDroppedUnnoticed() throws IOException {
    verify(PLACED);
    verify(new PlacedWithChannel("anna", "EUR", "web"));
    assertEquals(List.of("orders/placed/1.json", "orders/placed/2.json"), files());
    assertFinds(PLACED, "2.json: Placed loses [channel=web]");
  }

  @Test
  void anAliasAndAFormerTypeKeepEarlierBodiesReadable() throws IOException {
    verify(PLACED);
    verify(new Accepted("ben", "USD"));
    assertEquals(List.of("orders/accepted/1.json", "orders/placed/1.json"), files());
  }

  @Test
  void aRenamedFieldIsFoundInAFileWithAByteOrderMark() throws IOException {
    verify(PLACED);
    Path file = folder.resolve(files().getFirst());
    Files.writeString(file, "\uFEFF" + Files.readString(file));

    verify(PLACED);
    assertEquals(1, files().size());
    assertFinds(new PlacedWithUnit("anna", "EUR"), "loses [currency=EUR]");
  }

  @Test
  void aFileInAnotherEncodingIsNamed() throws IOException {
    verify(PLACED);
    Path file = folder.resolve(files().getFirst());
    Files.writeString(file, Files.readString(file).replace("anna", "änna"), ISO_8859_1);

    assertThatThrownBy(() -> verify(PLACED))
        .hasMessageContainingAll(file.getFileName().toString(), "Save it as UTF-8");
  }

  record Timed(OffsetDateTime offset, ZonedDateTime zoned) {
    static Timed at(long epochSecond) {
      ZonedDateTime time = Instant.ofEpochSecond(epochSecond).atZone(ZoneId.of("Europe/Berlin"));
      return new Timed(time.toOffsetDateTime(), time);
    }
  }

  @Test
  void timesInAnotherZoneAreComparedAsInstants() throws IOException {
    verify(Timed.at(1_800_000_000));
    verify(Timed.at(1_800_000_060));

    assertEquals(1, files().size());
  }

  record Rich(
      UUID id,
      Instant at,
      BigDecimal total,
      Set<String> tags,
      Map<String, Line> lines,
      Optional<String> note,
      @JsonIgnore String token) {
    static Rich create() {
      return new Rich(
          UUID.randomUUID(),
          Instant.EPOCH,
          new BigDecimal("9.50"),
          Set.of("a", "b", "c"),
          Map.of("x", new Line(), "y", new Line()),
          Optional.of("a \"}\": ["),
          "secret");
    }
  }

  @Test
  void eachSampleHasOneFileEvenIfItsIdIsNewInEachRun() throws IOException {
    verify(Rich.create(), Rich.create());
    verify(Rich.create(), Rich.create());
    assertEquals(
        List.of(
            "undeclared/EventSamplesTest.Rich/1.json", "undeclared/EventSamplesTest.Rich/2.json"),
        files());
  }

  @Test
  void aChangeOfTheApplicationsMapperIsFound() {
    new Billing()
        .run(
            context -> EventSamples.verify(folder, context.getBean(ValueCodecs.class)::of, PLACED));
    new Billing()
        .with("spring.jackson.property-naming-strategy=UPPER_CAMEL_CASE")
        .run(context ->
            assertThat(
                    assertThrows(
                        AssertionError.class,
                        () ->
                            EventSamples.verify(
                                folder, context.getBean(ValueCodecs.class)::of, PLACED)))
                .hasMessageContaining("in another spelling"));
  }

  /** Commit 7e0f0407 wrote these files, which are never changed. */
  @Test
  void theFilesOfAReleasedVersionAreRecognisedAndChecked() throws IOException {
    FileSystemUtils.copyRecursively(
        Path.of(
            System.getProperty("bowline.root", ".."),
            "spring-boot/src/test/resources/released/event-samples-7"),
        folder);
    verify(PLACED, new Placed("ben", "USD"), Rich.create());
    assertEquals(
        List.of(
            "orders/placed/1.json",
            "orders/placed/2.json",
            "undeclared/EventSamplesTest.Rich/1.json"),
        files());
    assertFinds(new PlacedWithUnit("anna", "EUR"), "2.json: PlacedWithUnit loses [currency=USD]");
  }

  @Test
  void aCallWithoutEventsIsRefused() {
    assertThrows(IllegalArgumentException.class, this::verify);
    assertThrows(IllegalArgumentException.class, () -> verify(List.of(PLACED)));
  }

  @Test
  void aRenamedFieldIsFoundEvenIfANewPropertyHasItsValue() {
    verify(PLACED);
    assertFinds(new PlacedWithConstant("anna", "EUR"), "loses [currency=EUR]");
  }

  @Test
  void aNewSampleDoesNotTakeTheFileOfOneWhoseIdHasChanged() throws IOException {
    verify(new Placed("id-1", "EUR"));
    verify(new Placed("id-2", "USD"), new Placed("id-3", "EUR"));
    assertThat(Files.readString(folder.resolve("orders/placed/2.json"))).contains("USD");
  }

  static class Entity {
    String id = "";
  }

  static final class Hiding extends Entity {
    @SuppressWarnings("HidingField") // the mistake under test
    public String id = "own";
  }

  static final class Amounts extends ArrayList<Integer> {
    private static final long serialVersionUID = 1;
    public String currency = "";
  }

  record Invoice(Amounts amounts) {}

  @Test
  void aHiddenFieldIsCompared() {
    Entity hiding = new Hiding();
    hiding.id = "inherited";
    assertFinds(hiding, "Hiding.Entity.id is sent as 'inherited'");
  }

  @Test
  void aFieldOfAListIsCompared() {
    Amounts amounts = new Amounts();
    amounts.currency = "EUR";
    assertFinds(new Invoice(amounts), "Invoice.amounts.currency is sent as 'EUR'");
  }

  @Test
  void escapedCharactersAreTheSameText() throws IOException {
    verify(PLACED);
    Path file = folder.resolve(files().getFirst());
    Files.writeString(
        file,
        Files.readString(file)
            .replace("anna", "J\\u00f6rg \\/ \\u0024\\u000a")
            .replace("currency", "\\u0063urrency"));
    verify(PLACED);
    assertEquals(1, files().size());
    assertFinds(new PlacedWithUnit("anna", "EUR"), "loses [currency=EUR]");
  }
}

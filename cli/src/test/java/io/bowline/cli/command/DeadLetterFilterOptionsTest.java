// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** An option that is ignored would make a command discard or replay more than was asked for. */
final class DeadLetterFilterOptionsTest {
  private static DeadLetterFilterOptions parse(String option) {
    DeadLetterFilterOptions options = new DeadLetterFilterOptions();
    new CommandLine(options)
        .registerConverter(TypedTime.class, TypedTime::parseArgument)
        .parseArgs(option);
    return options;
  }

  private static Message letter(String id, String time) {
    return Message.to("dead")
        .id(id)
        .key("key-" + id)
        .header(DeadLetterHeaders.GROUP, "billing")
        .header(DeadLetterHeaders.TOPIC, "topic-" + id)
        .header(DeadLetterHeaders.EXCEPTION, "cause-" + id)
        .header(DeadLetterHeaders.REASON, "reason-" + id)
        .header(DeadLetterHeaders.AT, time);
  }

  @ParameterizedTest
  @CsvSource({
    "--id=old, old",
    "--key=key-new, new",
    "--cause=cause-old, old",
    "--reason=reason-new, new",
    "--topic=topic-old, old",
    "--since=2026-03-01T12:00Z, new",
    "--until=2026-03-01T12:00Z, old"
  })
  void eachOptionSelectsOnlyItsLetters(String option, String expectedId) {
    try (Bowline bowline = Bowline.connect("memory://filter-" + UUID.randomUUID());
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of("dead").groups(ReplayBuilder.reader("billing")));
      List<Message> letters =
          List.of(letter("old", "2026-03-01T11:00:00Z"), letter("new", "2026-03-01T13:00:00Z"));
      assertTrue(producer.sendAll(letters).join().allConfirmed());

      List<String> selected = new ArrayList<>();
      parse(option)
          .applyTo(bowline.replay("dead", "billing"))
          .read(Patience.limit(), letter -> selected.add(letter.id()));

      assertEquals(List.of(expectedId), selected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--since", "--until"})
  void aChangeRefusesATimeWithoutAZone(String option) {
    parse(option + "=2026-03-01T12:00Z").validateForChange(false);
    DeadLetterFilterOptions local = parse(option + "=2026-03-01T12:00");
    assertThrows(WrongUsage.class, () -> local.validateForChange(false));
  }
}

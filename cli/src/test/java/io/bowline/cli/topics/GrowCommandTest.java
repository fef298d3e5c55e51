// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.LoggedChanges;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code bowline grow}, on a broker in memory. */
final class GrowCommandTest {
  private final String address = InMemoryBroker.named("grow-" + UUID.randomUUID()).address();
  private final Bowline bowline = Bowline.connect(address);

  @BeforeEach
  void makeTopic() {
    bowline.admin().ensure(TopicSpec.of("beans").lanes(4));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private int lanes() {
    return bowline.admin().plan(TopicSpec.of("beans")).lanes();
  }

  @Test
  void aDryRunChangesNothing() {
    Result dry = Shell.run("grow", address, "beans", "--lanes", "8", "--dry-run");
    assertEquals(ExitStatus.OK, dry.status(), dry.err());
    assertTrue(dry.out().contains("would grow from 4 to 8 lanes"), dry.out());
    assertEquals(4, lanes());
  }

  @Test
  void aGrowthShowsItsStepsIsLoggedAndCanBeRepeated() {
    try (LoggedChanges log = new LoggedChanges()) {
      Result grown =
          new Shell().onTerminal().execute("grow", address, "beans", "--lanes=8", log.by());
      assertEquals(ExitStatus.OK, grown.status(), grown.err());
      for (String step :
          List.of("Creating lanes 4 to 7", "Seconds waited: 0", "has grown from 4 to 8")) {
        assertTrue(grown.out().contains(step), grown.out());
      }
      assertEquals(8, lanes());
      Result again = Shell.run("grow", address, "beans", "--lanes=8", "--json", log.by());
      assertFalse(again.json().get("changed").asBoolean(), again.out());
      assertEquals(List.of("grows topic beans from 4 to 8 lanes"), log.all());
    }
  }

  @Test
  void aNumberThatIsNoMultipleIsRefusedWithTheNearestOne() {
    Result refused = Shell.run("grow", address, "beans", "--lanes", "11");
    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused.err());
    assertTrue(refused.err().contains("The nearest number that works is 12"), refused.err());
    assertEquals(4, lanes());
  }

  @Test
  void aLargeBacklogIsWarnedOfAndTheTopicStillGrows() {
    bowline.admin().ensure(TopicSpec.of("beans").lanes(4).groups("billing"));
    assertEquals("", Shell.run("grow", address, "beans", "--lanes=8", "--dry-run").err());
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      IntStream.range(0, 1_000)
          .mapToObj(i -> producer.send(Message.to("beans").key("k" + i)))
          .toList()
          .forEach(CompletableFuture::join);
    }
    Result grown = Shell.run("grow", address, "beans", "--lanes=8");
    assertTrue(grown.err().contains("Group billing has a backlog of"), grown.err());
    assertEquals(8, lanes());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.child.ChildJvm;
import io.bowline.testkit.engine.scenario.ServiceProcessSettings.ConsumerTuning;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A test scenario in which one message crashes each consumer process that handles it. New processes
 * are started until one gets past the message.
 */
public final class CrashScenario {
  private static final String TEXT_BEFORE_FATAL_MESSAGE = "before";
  private static final String TEXT_AFTER_FATAL_MESSAGE = "behind";
  private static final ConsumerTuning CONSUMER_SETTINGS =
      new ConsumerTuning(1, Duration.ZERO, 1, 1);

  private final BrokerTestEnvironment env;
  private final ServiceProcessSettings settings;
  private final TopicAndGroups topicAndGroups;
  private final TopicAndGroups deadLetterTopic;

  /**
   * Creates a topic that contains the crashing message, with one message of the same key before it
   * and one after it.
   */
  public CrashScenario(BrokerTestEnvironment env, BrokerFixture fixture, String address) {
    this.env = env;
    this.topicAndGroups = env.createTopic(1);
    this.deadLetterTopic =
        new TopicAndGroups(
            CrashingProcess.deadLetterTopicOf(topicAndGroups.topic()),
            List.of(topicAndGroups.topic() + "-reader"));
    env.transport()
        .admin()
        .ensure(new TopicSpec(deadLetterTopic.topic(), 1, deadLetterTopic.groups()));
    Path journal = createJournal();
    env.addCleanup(() -> deleteFiles(journal));
    this.settings =
        new ServiceProcessSettings(
            address,
            fixture.config(),
            "fatal",
            journal,
            List.of(topicAndGroups),
            CONSUMER_SETTINGS,
            0);
    List<Message> messages =
        List.of(TEXT_BEFORE_FATAL_MESSAGE, CrashingProcess.FATAL_TEXT, TEXT_AFTER_FATAL_MESSAGE)
            .stream()
            .map(text -> Message.to(topicAndGroups.topic()).key("k").text(text))
            .toList();
    env.sendByNewProducer("shop", messages);
  }

  private static Path createJournal() {
    try {
      return Files.createTempFile("bowline-fatal", ".journal");
    } catch (IOException e) {
      throw new UncheckedIOException("Creating a journal", e);
    }
  }

  private static void deleteFiles(Path journal) {
    try {
      Files.deleteIfExists(CrashingProcess.attemptsFile(journal));
      Files.deleteIfExists(journal);
    } catch (IOException e) {
      throw new UncheckedIOException("Removing " + journal, e);
    }
  }

  /**
   * Starts consumer processes one after another until one gets past the fatal message, and returns
   * how many crashed.
   */
  public int runAndCountCrashes() {
    for (int deaths = 0; deaths <= CrashingProcess.MAX_ATTEMPTS; deaths++) {
      if (!runAndDetectCrash()) {
        return deaths;
      }
    }
    throw new AssertionError("The message ended more processes than it had attempts");
  }

  /** Runs one more process, and returns whether the message crashed it. */
  private boolean runAndDetectCrash() {
    ChildJvm jvm = ChildJvm.start(CrashingProcess.class, settings);
    try {
      env.await(
          "an end, or what is behind",
          () -> jvm.awaitExit(10) || wasHandled(TEXT_AFTER_FATAL_MESSAGE),
          jvm::recentOutput);
      boolean ended = jvm.awaitExit(0);
      if (ended) {
        assertEquals(CrashingProcess.CRASH_EXIT_STATUS, jvm.exitStatus(), jvm::recentOutput);
      }
      return ended;
    } finally {
      jvm.kill();
    }
  }

  private boolean wasHandled(String text) {
    try {
      return Files.readString(settings.journal())
          .contains(" " + text + EffectJournalWriter.COMPLETE_LINE_SUFFIX);
    } catch (IOException e) {
      throw new UncheckedIOException("Reading " + settings.journal(), e);
    }
  }

  /** Checks that the message is the only dead letter, and that the others were handled. */
  public void assertDeadLettered() {
    assertTrue(
        wasHandled(TEXT_BEFORE_FATAL_MESSAGE) && wasHandled(TEXT_AFTER_FATAL_MESSAGE),
        "what is before and behind was handled");
    RecordingGroupMember reader = env.startAcceptingMember(deadLetterTopic);
    env.awaitTexts(reader, CrashingProcess.FATAL_TEXT);
    assertEquals(1, reader.receivedTexts().size(), () -> "dead letters: " + reader.receivedTexts());
  }
}

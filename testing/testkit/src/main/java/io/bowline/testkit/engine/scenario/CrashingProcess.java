// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.child.ParentProcessChannel;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.Connected;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * The main class of a service that crashes each time it handles one particular message. Its
 * attempts are counted in a file, and limited. It exits with status 0 when its standard input ends.
 */
public final class CrashingProcess {
  /** The text of the message that crashes the process. */
  static final String FATAL_TEXT = "fatal";

  /** The exit status with which the process crashes. */
  static final int CRASH_EXIT_STATUS = 3;

  /** The most attempts at a message. */
  public static final int MAX_ATTEMPTS = 3;

  private CrashingProcess() {}

  static String deadLetterTopicOf(String topic) {
    return topic + "-dead";
  }

  /** The file in which the attempts are counted. */
  static Path attemptsFile(Path journal) {
    return journal.resolveSibling(journal.getFileName() + ".attempts");
  }

  /**
   * Consumes until the fatal message crashes this process, the process is killed, or its parent has
   * ended.
   */
  public static void main(String[] arguments) throws IOException {
    ParentProcessChannel parent = ParentProcessChannel.takeOverStandardStreams();
    ServiceProcessSettings settings = ServiceProcessSettings.read(parent.input());
    TopicAndGroups place = settings.consumedTopics().getFirst();
    try (EffectJournalWriter effects =
            new EffectJournalWriter(settings.journal(), settings.name());
        FileAttemptStore attempts = new FileAttemptStore(attemptsFile(settings.journal()));
        Transport transport = Transports.open(settings.config())) {
      Connected broker = new Connected(transport, settings.config(), _ -> {});
      // Readiness is reported before the consumer starts, since its first message may crash the
      // process.
      parent.reportReady();
      ReliableConsumer consumer =
          new ConsumerBuilder(broker, place.topic(), place.group())
              .retry(Retry.attempts(MAX_ATTEMPTS))
              .deadLetters(deadLetterTopicOf(place.topic()))
              .attempts(attempts)
              .start(message -> handleOrCrash(message, effects));
      Objects.requireNonNull(consumer);
      parent.awaitStopRequest();
      Runtime.getRuntime().halt(0);
    }
  }

  private static void handleOrCrash(Received message, EffectJournalWriter effects) {
    effects.recordStarted(message);
    if (message.text().equals(FATAL_TEXT)) {
      Runtime.getRuntime().halt(CRASH_EXIT_STATUS);
    }
    effects.recordFinished(message);
  }
}

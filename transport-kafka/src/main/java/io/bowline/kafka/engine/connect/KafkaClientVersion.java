// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.CommonClientConfigs;

/**
 * Checks that the version of kafka-clients is safe. A framework may put another version on the
 * class path than the one Bowline was built with.
 */
public final class KafkaClientVersion {
  private static final Pattern VERSION_PATTERN = Pattern.compile("(\\d+)\\.(\\d+)(?:\\.(\\d+))?.*");

  private KafkaClientVersion() {}

  /**
   * Checks the version on the class path.
   *
   * @throws TransportException REFUSED if this version can write messages to a wrong topic
   */
  public static void requireSafeVersion(BrokerAddress address) {
    String version = readFromClassPath();
    if (!isSafe(version)) {
      throw new TransportException(
          Verdict.REFUSED,
          "Cannot open %s: kafka-clients %s is on the class path, which can write messages of one"
                  .formatted(address, version)
              + " topic to another when a send times out (KAFKA-19012). Use 3.9.2, 4.0.2, 4.1.2,"
              + " 4.2.0 or later: with Spring Boot set the property kafka.version, otherwise the"
              + " version of org.apache.kafka:kafka-clients in dependencyManagement.");
    }
  }

  /** The version that the client's jar contains; {@code unknown} if it was repackaged without. */
  static String readFromClassPath() {
    Properties about = new Properties();
    try (InputStream file =
        CommonClientConfigs.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      if (file != null) {
        about.load(file);
      }
    } catch (IOException _) {
      return "unknown";
    }
    return about.getProperty("version", "unknown");
  }

  /**
   * Whether the client keeps the buffer of a timed-out send until the network has finished with it:
   * since 3.9.2, 4.0.2, 4.1.2 and 4.2.0. A version without numbers is assumed to be later.
   */
  static boolean isSafe(String version) {
    Matcher numbers = VERSION_PATTERN.matcher(version);
    if (!numbers.matches()) {
      return true;
    }
    int line = 100 * Integer.parseInt(numbers.group(1)) + Integer.parseInt(numbers.group(2));
    int patch = numbers.group(3) == null ? 0 : Integer.parseInt(numbers.group(3));
    return line >= 402 || (line >= 309 && patch >= 2);
  }

  /**
   * Whether the client fetches for idle partitions while it still has records of a busy one, whose
   * next fetch then waits for {@code fetch.max.wait.ms}: before 4.1 (KAFKA-17182).
   */
  static boolean hasIdleLaneFetchStall(String version) {
    return version.startsWith("3.") || version.startsWith("4.0.");
  }
}

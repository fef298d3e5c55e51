// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Builds test messages whose texts are consecutive numbers, and which cycle through the given
 * number of keys.
 */
public record NumberedTestMessages(int keyCount) {
  /** The messages with the numbers from {@code from} up to but not including {@code to}. */
  public List<Message> messages(String topic, int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(i -> Message.to(topic).key("k" + i % keyCount).text(Integer.toString(i)))
        .toList();
  }

  /** Checks that the numbers of each key rise. */
  public void assertOrderPerKey(Collection<String> texts) {
    texts.stream()
        .map(Integer::valueOf)
        .collect(Collectors.groupingBy(number -> number % keyCount))
        .forEach((key, numbers) ->
            assertEquals(numbers.stream().sorted().toList(), numbers, "key k" + key));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.testkit.PlainClient.Feature;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.transport.Outgoing;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Tests that copies of messages, such as dead letters and replays, keep everything that a plain
 * client wrote, and that binary, null and repeated headers can be sent.
 */
abstract class CopyingConformance extends BacklogConformance {
  private void assertCopyKeepsFeature(Feature feature) {
    Optional<PlainClient> client = fixture().plainClient();
    Assumptions.assumeTrue(client.isPresent(), "the fixture has no plain client");
    try (PlainClient plain = client.get()) {
      Assumptions.assumeTrue(
          plain.features().contains(feature), () -> "this broker has no " + feature);
      TopicAndGroups place = env().createTopic(1, 2);
      plain.write(place.topic(), feature);
      String original = plain.read(place.topic(), place.groups().get(1));
      RecordingGroupMember member = env().startAcceptingMember(place);
      env().await("the message", () -> member.arrivals().size() == 1, member::receivedTexts);
      Message copy =
          Message.copyOf(member.arrivals().getFirst().delivery().asReceived(), place.topic());
      sendAndAwaitConfirm(copy);
      assertEquals(original, plain.read(place.topic(), place.groups().get(1)));
    }
  }

  private void sendAndAwaitConfirm(Message message) {
    Outgoing outgoing =
        new Outgoing(
            message.id().orElseThrow(),
            message.topic(),
            0,
            message.key().orElse(null),
            message.headers(),
            message.body(),
            message.raw());
    env().awaitReceipt(env().transport().send(outgoing));
  }

  @Test
  final void theLastValueOfABinaryNullOrRepeatedHeaderArrives() {
    byte[] binary = {0, -1};
    TopicAndGroups place = env().createTopic(1, 1);
    RecordingGroupMember member = env().startAcceptingMember(place);

    sendAndAwaitConfirm(
        Message.to(place.topic())
            .id("appended")
            .header("text", "first")
            .appendHeader("text", new byte[] {'b'})
            .appendHeader("binary", null)
            .appendHeader("binary", binary)
            .appendHeader("none", null)
            .text("body"));

    env().await("the message", () -> member.arrivals().size() == 1, member::receivedTexts);
    Received received = member.arrivals().getFirst().delivery().asReceived();
    assertEquals("b", received.headers().get("text"));
    assertArrayEquals(binary, received.binaryHeader("binary").orElse(null));
    assertEquals("", received.headers().get("none"));
  }

  @Test
  final void aBinaryKeyIsCopied() {
    assertCopyKeepsFeature(Feature.BINARY_KEY);
  }

  @Test
  final void aMissingBodyIsCopied() {
    assertCopyKeepsFeature(Feature.NO_BODY);
  }

  @Test
  final void aBinaryHeaderIsCopied() {
    assertCopyKeepsFeature(Feature.BINARY_HEADER);
  }

  @Test
  final void aHeaderWithoutValueIsCopied() {
    assertCopyKeepsFeature(Feature.NULL_HEADER);
  }

  @Test
  final void repeatedHeadersAreCopied() {
    assertCopyKeepsFeature(Feature.REPEATED_HEADER);
  }

  @Test
  final void anOddHeaderNameIsCopied() {
    assertCopyKeepsFeature(Feature.ODD_HEADER_NAME);
  }

  @Test
  final void whatOnlyThisBrokerHasIsCopied() {
    assertCopyKeepsFeature(Feature.PROPERTIES);
  }
}

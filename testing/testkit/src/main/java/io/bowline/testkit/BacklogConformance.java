// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.broker.BreakableBroker;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests the backlog that the broker reports for a group. */
abstract class BacklogConformance extends SharingConformance {
  private Backlog readBacklog(TopicAndGroups place) {
    return env().transport().admin().backlog(place.topic(), place.group());
  }

  /**
   * Waits until the group's backlog has the expected number of messages, since a broker may count
   * with a delay.
   */
  private void awaitBacklog(TopicAndGroups place, long expectedMessageCount) {
    env()
        .await(
            expectedMessageCount + " to be left",
            () -> readBacklog(place).messages() == expectedMessageCount,
            () -> readBacklog(place));
  }

  private static void assertLaneBacklogsIfReported(Map<Integer, Long> expected, Backlog backlog) {
    if (!backlog.lanes().isEmpty()) {
      assertEquals(expected, backlog.lanes(), backlog::toString);
    }
  }

  @Test
  final void whatNobodyReadIsLeft() {
    TopicAndGroups place = env().createTopic(3);
    assertEquals(0, readBacklog(place).messages());
    env().sendTextsAndConfirm(place, 0, "a", "b", "c");
    env().sendTextsAndConfirm(place, 2, "d");
    awaitBacklog(place, 4);
    assertLaneBacklogsIfReported(Map.of(0, 3L, 1, 0L, 2, 1L), readBacklog(place));
    assertEquals(place.topic(), readBacklog(place).topic());
    assertEquals(place.group(), readBacklog(place).group());
  }

  @Test
  final void whatIsAcceptedIsLeftNoMore() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    env().sendTextsAndConfirm(place, 1, "c");
    awaitBacklog(place, 3);
    env().awaitTexts(env().startAcceptingMember(place), "a", "b", "c");
    awaitBacklog(place, 0);
    assertLaneBacklogsIfReported(Map.of(0, 0L, 1, 0L), readBacklog(place));
  }

  @Test
  final void whatAMemberHoldsIsCountedOrSaidToBeLeftOut() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b", "c");
    RecordingGroupMember holder = env().startNonAckingMember(place);
    env().awaitTexts(holder, "a", "b", "c");
    Backlog held = readBacklog(place);
    boolean whole = held.quality() == Quality.EXACT || held.quality() == Quality.AT_MOST;
    assertTrue(held.messages() <= 3 && (!whole || held.messages() == 3), held::toString);
    holder.close();
    awaitBacklog(place, 3);
  }

  @Test
  final void eachGroupHasABacklogOfItsOwn() {
    TopicAndGroups place = env().createTopic(1, 2);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    env().awaitTexts(env().startAcceptingMember(place), "a", "b");
    awaitBacklog(place, 0);
    awaitBacklog(place.withGroup(place.groups().get(1)), 2);
  }

  @Test
  final void askingTakesNothingAway() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    awaitBacklog(place, 2);
    awaitBacklog(place, 2);
    env().awaitTexts(env().startAcceptingMember(place), "a", "b");
  }

  @Test
  final void theAgeOfTheOldestIsTrueOrNotTold() {
    TopicAndGroups place = env().createTopic(1);
    long sent = System.nanoTime();
    env().sendTextsAndConfirm(place, 0, "a");
    long stored = System.nanoTime();
    awaitBacklog(place, 1);
    long old = shortTimeout().dividedBy(2).toNanos();
    env().await("it to grow old", () -> System.nanoTime() - stored > old, () -> "a young one");
    long asked = System.nanoTime();
    OptionalLong age = readBacklog(place).age().stream().mapToLong(Duration::toNanos).findFirst();
    if (age.isPresent()) {
      long slack = shortTimeout().dividedBy(4).toNanos();
      assertTrue(age.getAsLong() >= asked - stored - slack, "younger than it is: " + age);
      assertTrue(age.getAsLong() <= System.nanoTime() - sent + slack, "older than it is: " + age);
    }
    env().awaitTexts(env().startAcceptingMember(place), "a");
    awaitBacklog(place, 0);
    assertTrue(readBacklog(place).age().isEmpty(), "nothing has no age");
  }

  @Test
  final void aMissingTopicHasNoBacklogAndIsNotMade() {
    TopicAndGroups nowhere =
        new TopicAndGroups(BrokerTestEnvironment.uniqueTopicName(), List.of("unknown"));
    for (int time = 0; time < 2; time++) {
      TransportException refused =
          assertThrows(TransportException.class, () -> readBacklog(nowhere));
      assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
      assertTrue(String.valueOf(refused.getMessage()).contains(nowhere.topic()), refused::toString);
    }
  }

  @Test
  final void aGroupThatIsNotThereIsRefusedOrHasAll() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    TopicAndGroups stranger = place.withGroup(place.topic() + "-stranger");
    for (int time = 0; time < 2; time++) {
      try {
        assertEquals(2, readBacklog(stranger).messages());
      } catch (TransportException refused) {
        assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
        String said = String.valueOf(refused.getMessage());
        assertTrue(said.contains(stranger.group()), said);
      }
    }
  }

  @Test
  final void aBrokerThatHangsIsNotWaitedForLong() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(1);
    TransportConfig hasty =
        fixture().config().connectTimeout(shortTimeout()).confirmTimeout(shortTimeout());
    Transport transport = env().retryUntilAnswered("a connection", () -> env().connect(hasty));
    Supplier<Backlog> question = () -> transport.admin().backlog(place.topic(), place.group());
    assertEquals(0, env().retryUntilAnswered("a backlog", question).messages());
    broker.pause();
    TransportException failure =
        env()
            .callExpectingNoBlock(
                "Asking a paused broker",
                broker::heal,
                () -> assertThrows(TransportException.class, question::get));
    assertFalse(failure.verdict() == Verdict.REFUSED, failure::toString);
  }
}

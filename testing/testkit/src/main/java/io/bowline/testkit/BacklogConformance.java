// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.broker.BreakableBroker;
import io.bowline.testkit.engine.broker.Environment;
import io.bowline.testkit.engine.broker.Environment.Place;
import io.bowline.testkit.engine.broker.Member;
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
  private Backlog left(Place place) {
    return env().transport().admin().backlog(place.topic(), place.group());
  }

  /** Waits until the backlog has this size, since a broker may count with a delay. */
  private void awaitLeft(Place place, long messages) {
    env()
        .await(
            messages + " to be left", () -> left(place).messages() == messages, () -> left(place));
  }

  private static void assertLanes(Map<Integer, Long> expected, Backlog left) {
    if (!left.lanes().isEmpty()) {
      assertEquals(expected, left.lanes(), left::toString);
    }
  }

  @Test
  final void whatNobodyReadIsLeft() {
    Place place = env().place(3);
    assertEquals(0, left(place).messages());
    env().store(place, 0, "a", "b", "c");
    env().store(place, 2, "d");
    awaitLeft(place, 4);
    assertLanes(Map.of(0, 3L, 1, 0L, 2, 1L), left(place));
    assertEquals(place.topic(), left(place).topic());
    assertEquals(place.group(), left(place).group());
  }

  @Test
  final void whatIsAcceptedIsLeftNoMore() {
    Place place = env().place(2);
    env().store(place, 0, "a", "b");
    env().store(place, 1, "c");
    awaitLeft(place, 3);
    env().awaitTexts(env().worker(place), "a", "b", "c");
    awaitLeft(place, 0);
    assertLanes(Map.of(0, 0L, 1, 0L), left(place));
  }

  @Test
  final void whatAMemberHoldsIsCountedOrSaidToBeLeftOut() {
    Place place = env().place(1);
    env().store(place, 0, "a", "b", "c");
    Member holder = env().holder(place);
    env().awaitTexts(holder, "a", "b", "c");
    Backlog held = left(place);
    boolean whole = held.quality() == Quality.EXACT || held.quality() == Quality.AT_MOST;
    assertTrue(held.messages() <= 3 && (!whole || held.messages() == 3), held::toString);
    holder.close();
    awaitLeft(place, 3);
  }

  @Test
  final void eachGroupHasABacklogOfItsOwn() {
    Place place = env().place(1, 2);
    env().store(place, 0, "a", "b");
    env().awaitTexts(env().worker(place), "a", "b");
    awaitLeft(place, 0);
    awaitLeft(place.of(place.groups().get(1)), 2);
  }

  @Test
  final void askingTakesNothingAway() {
    Place place = env().place(1);
    env().store(place, 0, "a", "b");
    awaitLeft(place, 2);
    awaitLeft(place, 2);
    env().awaitTexts(env().worker(place), "a", "b");
  }

  @Test
  final void theAgeOfTheOldestIsTrueOrNotTold() {
    Place place = env().place(1);
    long sent = System.nanoTime();
    env().store(place, 0, "a");
    long stored = System.nanoTime();
    awaitLeft(place, 1);
    long old = soon().dividedBy(2).toNanos();
    env().await("it to grow old", () -> System.nanoTime() - stored > old, () -> "a young one");
    long asked = System.nanoTime();
    OptionalLong age = left(place).age().stream().mapToLong(Duration::toNanos).findFirst();
    if (age.isPresent()) {
      long slack = soon().dividedBy(4).toNanos();
      assertTrue(age.getAsLong() >= asked - stored - slack, "younger than it is: " + age);
      assertTrue(age.getAsLong() <= System.nanoTime() - sent + slack, "older than it is: " + age);
    }
    env().awaitTexts(env().worker(place), "a");
    awaitLeft(place, 0);
    assertTrue(left(place).age().isEmpty(), "nothing has no age");
  }

  @Test
  final void aMissingTopicHasNoBacklogAndIsNotMade() {
    Place nowhere = new Place(Environment.name(), List.of("unknown"));
    for (int time = 0; time < 2; time++) {
      TransportException refused = assertThrows(TransportException.class, () -> left(nowhere));
      assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
      assertTrue(String.valueOf(refused.getMessage()).contains(nowhere.topic()), refused::toString);
    }
  }

  @Test
  final void aGroupThatIsNotThereIsRefusedOrHasAll() {
    Place place = env().place(1);
    env().store(place, 0, "a", "b");
    Place stranger = place.of(place.topic() + "-stranger");
    for (int time = 0; time < 2; time++) {
      try {
        assertEquals(2, left(stranger).messages());
      } catch (TransportException refused) {
        assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
        String said = String.valueOf(refused.getMessage());
        assertTrue(said.contains(stranger.group()), said);
      }
    }
  }

  @Test
  final void aBrokerThatHangsIsNotWaitedForLong() {
    BreakableBroker broker = env().breaksTheBroker();
    Place place = env().place(1);
    TransportConfig hasty = fixture().config().connectTimeout(soon()).confirmTimeout(soon());
    Transport transport = env().answered("a connection", () -> env().connect(hasty));
    Supplier<Backlog> question = () -> transport.admin().backlog(place.topic(), place.group());
    assertEquals(0, env().answered("a backlog", question).messages());
    broker.pause();
    TransportException failure =
        env()
            .returned(
                "Asking a paused broker",
                broker::heal,
                () -> assertThrows(TransportException.class, question::get));
    assertFalse(failure.verdict() == Verdict.REFUSED, failure::toString);
  }
}

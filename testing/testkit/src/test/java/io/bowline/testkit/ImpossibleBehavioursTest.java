// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.bowline.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** What the kit makes of behaviours that a broker is said not to have. */
final class ImpossibleBehavioursTest {
  private static final String BEHAVIOUR = "aReceiptNamesItsMessage";

  static final class Excused extends BrokenKit {
    @Override
    protected Map<String, String> impossible() {
      return Map.of(BEHAVIOUR, "it has no receipts");
    }
  }

  static final class Mistaken extends BrokenKit {
    @Override
    protected Map<String, String> impossible() {
      return Map.of("aReceiptNamesItsMassage", "a slip of the pen");
    }
  }

  static final class WithoutStarts extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public <C> Optional<C> capability(Class<C> type) {
          return Optional.empty();
        }
      };
    }
  }

  @Test
  void aTransportWithoutStartPositionsSkipsTheirTests() {
    for (String behaviour :
        List.of(
            "onlyANewGroupStartsAtTheNewestMessage",
            "skippedMessagesAreNoGapAndARestartSkipsNoMore",
            "aNewGroupStartsAtATime")) {
      assertEquals(1, reported(WithoutStarts.class, behaviour, Status.ABORTED).size(), behaviour);
    }
  }

  @Test
  void anImpossibleBehaviourIsSkippedWithItsReason() {
    List<String> reported = reported(Excused.class, BEHAVIOUR, Status.ABORTED);
    assertEquals(1, reported.size(), reported::toString);
    assertTrue(
        reported.getFirst().contains(BEHAVIOUR + ": it has no receipts"), reported.getFirst());
  }

  @Test
  void anUnknownNameFailsTheClass() {
    List<String> reported = reported(Mistaken.class, BEHAVIOUR, Status.FAILED);
    assertEquals(1, reported.size(), reported::toString);
    assertTrue(reported.getFirst().contains("aReceiptNamesItsMassage"), reported.getFirst());
  }

  /** The messages of all results of this status, of tests and classes. */
  private static List<String> reported(Class<?> kit, String behaviour, Status status) {
    List<String> messages = new ArrayList<>();
    TestExecutionListener listener =
        new TestExecutionListener() {
          @Override
          public void executionFinished(TestIdentifier test, TestExecutionResult result) {
            if (result.getStatus() == status) {
              messages.add(result.getThrowable().map(Throwable::getMessage).orElse(""));
            }
          }
        };
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectMethod(kit, behaviour))
                .build(),
            listener);
    return messages;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.bowline.testkit.BrokenKit.CaughtBy;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;

/** The kit of growth is itself right: each of its tests is red on some broken transport. */
@Tag("long")
final class BrokenGrowthsTest {
  @Test
  void eachBrokenOneIsCaught() {
    List<Class<?>> broken =
        List.of(
            BrokenGrowths.IgnoresFences.class,
            BrokenGrowths.ForgetsTheGrowth.class,
            BrokenGrowths.GrowsInADryRun.class);
    LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
    broken.forEach(type -> request.selectors(selectClass(type)));
    RedBehaviours red = RedBehaviours.of(request, broken.size());
    for (Class<?> type : broken) {
      Set<String> missed = new TreeSet<>(List.of(type.getAnnotation(CaughtBy.class).value()));
      missed.removeAll(red.of(type));
      assertEquals(
          Set.of(), missed, () -> "stayed green on " + type + "; red were " + red.of(type));
    }
  }
}

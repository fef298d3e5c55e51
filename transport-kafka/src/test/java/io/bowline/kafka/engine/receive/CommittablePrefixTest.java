// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.engine.Seed;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

/**
 * What may be committed, against a simple model of it, through anything that can happen to a lane.
 * The runs begin small, so that the first that fails is short; its seed replays it.
 */
@ExtendWith(Seed.class)
final class CommittablePrefixTest {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");

  private final Logger failingCommits = (Logger) LoggerFactory.getLogger(OffsetCommitter.class);

  @BeforeEach
  void keepQuietAboutCommitsThatFailOnPurpose() {
    failingCommits.setLevel(Level.OFF);
  }

  @AfterEach
  void speakAgain() {
    failingCommits.setLevel(null);
  }

  @Test
  void noCommitPassesWhatWasNotAcceptedAndAllIsCommittedInTheEnd() {
    int runs = LONG ? 10_000 : 300;
    for (int steps = 8; steps <= 512; steps *= 2) {
      for (long seed : Seed.series(runs)) {
        new CommitModel(seed, "-Dbowline.seed=" + seed + ", steps " + steps).play(steps);
      }
    }
  }
}

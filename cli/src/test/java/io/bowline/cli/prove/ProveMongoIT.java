// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalMongo;
import io.bowline.testkit.servers.Servers;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ProveMongoIT {
  private static final int FAULTS = 10;
  private static final int MESSAGES = 30_000;

  @Test
  void aProofIsCleanWhilePrimariesAreKilledAndFrozen(@TempDir Path folder) throws Exception {
    try (LocalMongo set = LocalMongo.startNew(3);
        RunningProof proof =
            new RunningProof(
                folder,
                Servers.kafka().address(),
                "--lanes=4",
                "--rate=200",
                "--batch=20",
                "--patience=" + Patience.limit().toSeconds() + "s",
                "--store=" + set.address())) {
      proof.awaitMore(100, "HANDLED");
      for (int fault = 0; fault < FAULTS; fault++) {
        boolean kills = fault % 2 == 0;
        if (kills) {
          set.kill();
        } else {
          set.pause();
        }
        // More than can have been in flight, so another node has been elected.
        proof.awaitMore(300, "sender-2 CONFIRMED");
        if (kills) {
          set.start();
        } else {
          set.resume();
        }
        proof.awaitMore(500, "HANDLED");
      }
      while (proof.messages("CONFIRMED").size() < MESSAGES) {
        proof.awaitMore(500, "CONFIRMED");
      }
      proof.pressCtrlC();

      JsonNode report = proof.report(ExitStatus.OK);
      assertTrue(report.at("/counts/effects").asInt() > MESSAGES * 0.99, proof::output);
      assertEquals("[]", report.get("leftBehind").toString());
      try (MongoClient client = MongoClients.create(set.address())) {
        assertFalse(
            client.listDatabaseNames().into(new ArrayList<>()).contains("prove_" + proof.id()));
      }
    }
  }
}

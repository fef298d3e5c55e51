// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BodyCheckTest {
  private final BodyCheck check = new BodyCheck("orders");

  private BodyCheck.Finding look(String topic, String sent, String came) {
    return look(came, new Digest(topic).of(sent.getBytes(UTF_8)));
  }

  private BodyCheck.Finding look(String came, long digest) {
    Stamp stamp = new Stamp("id", "shop", 1, null, null, digest);
    Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
    Origin origin = new Origin("orders", 0, "0", "id");
    return check.look(Received.of(origin, null, headers, came.getBytes(UTF_8)));
  }

  @Test
  void unchangedBodyPassesAndOneWithoutDigestIsNotChecked() {
    assertEquals(BodyCheck.Finding.AS_SENT, look("orders", "100", "100"));
    assertEquals(BodyCheck.Finding.NOT_TOLD, look("100", Stamp.NO_DIGEST));
  }

  @Test
  void bodiesThatWereChangedShow() {
    assertEquals(BodyCheck.Finding.CHANGED, look("orders", "100", "900"));
    assertEquals(BodyCheck.Finding.CHANGED, look("orders", "100", "10"));
    assertEquals(BodyCheck.Finding.AS_SENT, look("orders", "100", "100"));
  }

  @Test
  void messagesOfAnotherTopicAreDistinguishedFromChangedOnesWithTheSecond() {
    assertEquals(BodyCheck.Finding.CHANGED, look("us.orders", "100", "100"));
    assertEquals(BodyCheck.Finding.OTHER_TOPIC, look("us.orders", "7", "7"));
    assertEquals(BodyCheck.Finding.OTHER_TOPIC, look("us.orders", "", ""));
  }
}

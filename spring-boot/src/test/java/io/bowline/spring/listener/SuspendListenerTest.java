// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.Billing;
import io.bowline.spring.Billing.Noting;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import kotlin.ResultKt;
import kotlin.Unit;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.intrinsics.IntrinsicsKt;
import org.junit.jupiter.api.Test;

/** Methods in the form into which Kotlin compiles a {@code suspend fun}. */
final class SuspendListenerTest {
  static class Mailing extends Noting {
    final List<Continuation<? super Unit>> suspended = new CopyOnWriteArrayList<>();

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    Object on(String order, Continuation<? super Unit> rest) {
      seen().add(order);
      if (order.equals("quick")) {
        return Unit.INSTANCE;
      }
      suspended.add(rest);
      return IntrinsicsKt.getCOROUTINE_SUSPENDED();
    }
  }

  static class Replying {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    Object on(String order, Continuation<? super String> rest) {
      return order;
    }
  }

  @Test
  void aFailureAfterASuspensionIsRetriedBeforeTheNextMessage() {
    Billing billing = new Billing(Mailing.class);
    billing.run(context -> {
      var suspended = context.getBean(Mailing.class).suspended;
      billing.send(Billing.order("slow"), Billing.order("quick"));
      Patience.until("it suspends", () -> suspended.size() == 1);
      suspended.get(0).resumeWith(ResultKt.createFailure(new IOException("made by the test")));
      Patience.until("it is retried", () -> suspended.size() == 2);
      assertEquals(2, billing.unacknowledged());
      suspended.get(1).resumeWith(Unit.INSTANCE);
      assertEquals(List.of("slow", "slow", "quick"), billing.handle());
    });
  }

  @Test
  void aResultAndAnInboxAreRefused() {
    new Billing(Replying.class).isRefused("give the suspend fun a body in braces");
    new Billing(Mailing.class).with("bowline.listener.inbox=true").isRefused("or suspend");
  }
}

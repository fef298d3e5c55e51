// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Subscription;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;
import io.bowline.transport.Transports;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;

/**
 * Opens {@code early://HOST?at=send} or {@code ?at=poll}: Kafka, acknowledged before the work is
 * done.
 */
public final class EarlyTransport implements TransportProvider {
  /** For {@link java.util.ServiceLoader}. */
  public EarlyTransport() {}

  @Override
  public String scheme() {
    return "early";
  }

  @Override
  public Transport open(TransportConfig config) {
    boolean atSend = "send".equals(config.address().query().get("at"));
    Transport kafka =
        Transports.open(
            Patience.config(
                "kafka://" + config.address().hosts(0).getFirst() + "?session.timeout.ms=10000"));
    return proxy(
        Transport.class,
        (_, method, arguments) -> {
          if (atSend && method.getName().equals("handOver")) {
            Outgoing message = (Outgoing) arguments[0];
            var _ = kafka.send(message);
            ((SendCallback) arguments[1])
                .confirmed(new Receipt(message.messageId(), message.topic(), message.lane(), "0"));
            return null;
          }
          Object result = method.invoke(kafka, arguments);
          return !atSend && result instanceof Subscription member
              ? acceptingAtPoll(member)
              : result;
        });
  }

  private static Subscription acceptingAtPoll(Subscription member) {
    return proxy(
        Subscription.class,
        (_, method, arguments) -> {
          if (method.getName().equals("accept")) {
            return true;
          }
          Object result = method.invoke(member, arguments);
          if (method.getName().equals("poll")) {
            ((List<?>) result).forEach(delivery -> member.accept((Delivery) delivery));
          }
          return result;
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              try {
                return calls.invoke(self, method, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getTargetException();
              }
            }));
  }
}

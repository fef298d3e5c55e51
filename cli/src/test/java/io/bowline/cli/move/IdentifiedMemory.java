// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.audit.Fact;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Cluster;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.TransportProvider;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Opens {@code identified://HOST?cluster=NAME}: a broker in memory that has an id and any host. */
public final class IdentifiedMemory implements TransportProvider {
  /** The clusters whose connections now get the id of another. */
  static final Map<String, String> REPLACED = new ConcurrentHashMap<>();

  /** For {@link java.util.ServiceLoader}. */
  public IdentifiedMemory() {}

  @Override
  public String scheme() {
    return "identified";
  }

  @Override
  public Transport open(TransportConfig config) {
    Map<String, String> query = config.address().query();
    String name = query.getOrDefault("cluster", "");
    Supplier<Object> cluster =
        () -> {
          Set<String> id =
              query.containsKey("unreadable")
                  ? Set.of()
                  : Set.of(REPLACED.getOrDefault(name, name));
          return Optional.of(new Cluster("", id, id));
        };
    Transport memory = Transports.open(TransportConfig.of(BrokerAddress.parse("memory://" + name)));
    BrokerAdmin admin =
        answering(BrokerAdmin.class, limited(memory.admin(), query), "cluster", cluster);
    return answering(
        Transport.class,
        memory,
        "admin",
        () ->
            answering(BrokerAdmin.class, admin, "maxMessageBytes", () -> OptionalLong.of(50_000)));
  }

  /** With {@code unlisted} it refuses to list groups, with {@code anonymous} their members. */
  private static BrokerAdmin limited(BrokerAdmin admin, Map<String, String> query) {
    if (query.containsKey("unlisted")) {
      return answering(
          BrokerAdmin.class,
          admin,
          "groups",
          () -> {
            throw new TransportException(Verdict.REFUSED, "The groups cannot be listed");
          });
    }
    return query.containsKey("anonymous")
        ? answering(BrokerAdmin.class, admin, "hasMembers", () -> Fact.unknown("no list", "none"))
        : admin;
  }

  private static <T> T answering(Class<T> type, T target, String name, Supplier<Object> answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              try {
                return method.getName().equals(name)
                    ? answer.get()
                    : method.invoke(target, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getTargetException();
              }
            }));
  }
}

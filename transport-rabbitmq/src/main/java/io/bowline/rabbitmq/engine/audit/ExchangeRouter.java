// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.transport.engine.WordPatterns;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Works out which queues a message would reach, by following bindings and alternate exchanges as
 * the broker does. It reads each of them once, when it is needed. Not thread-safe.
 */
final class ExchangeRouter {
  /** How many of the messages arrive, from the worst case to the best. */
  enum Reach {
    NONE,
    /** An exchange on the way could not be read. */
    UNREAD,
    /** That depends on their keys or headers, which are not known. */
    SOME,
    ALL;

    Reach and(Reach other) {
      return compareTo(other) <= 0 ? this : other;
    }

    Reach or(Reach other) {
      return compareTo(other) >= 0 ? this : other;
    }
  }

  record Binding(String destination, boolean toQueue, String key) {}

  /** An exchange with the bindings of which it is the source. */
  record Exchange(String type, List<Binding> bindings) {}

  private final Function<String, Fact<Optional<Exchange>>> exchangeLookup;
  private final Function<String, Fact<Optional<String>>> alternateLookup;
  private final Supplier<Fact<List<String>>> queueLookup;
  private final Map<String, Fact<Optional<Exchange>>> exchanges = new HashMap<>();
  private final Map<String, Fact<Optional<String>>> alternates = new HashMap<>();
  private @Nullable Fact<List<String>> queues;

  /**
   * Routes by what these functions read.
   *
   * @param exchangeLookup reads an exchange, which is empty if it does not exist
   * @param alternateLookup reads the alternate exchange of an exchange
   * @param queueLookup lists the queues of the virtual host
   */
  ExchangeRouter(
      Function<String, Fact<Optional<Exchange>>> exchangeLookup,
      Function<String, Fact<Optional<String>>> alternateLookup,
      Supplier<Fact<List<String>>> queueLookup) {
    this.exchangeLookup = exchangeLookup;
    this.alternateLookup = alternateLookup;
    this.queueLookup = queueLookup;
  }

  /** The names of all queues of the virtual host. */
  Fact<List<String>> queueNames() {
    if (queues == null) {
      queues = queueLookup.get();
    }
    return queues;
  }

  /**
   * How many of the messages that are published to an exchange arrive in one of some queues.
   *
   * @param key their routing key; empty if it can be any
   */
  Reach reach(String exchange, Optional<String> key, Predicate<String> targetQueues) {
    if (!exchange.equals(RabbitNames.DEFAULT_EXCHANGE)) {
      return follow(exchange, key, targetQueues, new HashSet<>());
    }
    if (key.isEmpty()) {
      return Reach.SOME;
    }
    return queueNames()
        .value()
        .map(
            all -> all.contains(key.get()) && targetQueues.test(key.get()) ? Reach.ALL : Reach.NONE)
        .orElse(Reach.UNREAD);
  }

  /** The queues in which some messages may arrive that are published with this key, or with any. */
  Set<String> reachedQueues(String exchange, Optional<String> key) {
    Set<String> reached = new HashSet<>();
    var _ = reach(exchange, key, reached::add);
    return reached;
  }

  private Reach follow(
      String name, Optional<String> key, Predicate<String> targetQueues, Set<String> visited) {
    if (!visited.add(name)) {
      return Reach.NONE;
    }
    Optional<Optional<Exchange>> found = exchanges.computeIfAbsent(name, exchangeLookup).value();
    if (found.isEmpty() || found.get().isEmpty()) {
      return found.isEmpty() ? Reach.UNREAD : Reach.NONE;
    }
    Exchange exchange = found.get().get();
    Reach matched = Reach.NONE;
    Reach reached = Reach.NONE;
    for (Binding binding : exchange.bindings()) {
      Reach match = match(exchange.type(), binding.key(), key);
      matched = matched.or(match);
      if (match != Reach.NONE && !binding.toQueue()) {
        reached = reached.or(match.and(follow(binding.destination(), key, targetQueues, visited)));
      } else if (match != Reach.NONE && targetQueues.test(binding.destination())) {
        reached = reached.or(match);
      }
    }
    if (matched == Reach.ALL) {
      return reached;
    }
    Reach unmatched = matched == Reach.NONE ? Reach.ALL : Reach.SOME;
    Reach alternate =
        alternates
            .computeIfAbsent(name, alternateLookup)
            .value()
            .map(
                one -> one.map(next -> follow(next, key, targetQueues, visited)).orElse(Reach.NONE))
            .orElse(Reach.UNREAD);
    return reached.or(unmatched.and(alternate));
  }

  private static Reach match(String exchangeType, String bindingKey, Optional<String> key) {
    if (exchangeType.equals("fanout") || (exchangeType.equals("topic") && bindingKey.equals("#"))) {
      return Reach.ALL;
    }
    if (key.isEmpty()) {
      return Reach.SOME;
    }
    return switch (exchangeType) {
      case "direct" -> bindingKey.equals(key.get()) ? Reach.ALL : Reach.NONE;
      case "topic" ->
          WordPatterns.matches(splitIntoWords(bindingKey), splitIntoWords(key.get()))
              ? Reach.ALL
              : Reach.NONE;
      default -> Reach.SOME;
    };
  }

  private static String[] splitIntoWords(String key) {
    return key.isEmpty() ? new String[0] : key.split("\\.", -1);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** What a consumer can be configured with. A {@link CombinationScenario} draws a set of these. */
enum Feature {
  ASYNC,
  BATCHES,
  BATCHES_ACROSS_KEYS,
  ONE_HANDLER,
  SMALL_MEMORY,
  SMALL_SPAN,
  TWO_MEMBERS,
  TAGS,
  FILTER,
  FATAL_CLASSES,
  DEAD_LETTERS,
  PARK_KEY,
  ATTEMPT_STORE,
  RETRY_STORE,
  SMALL_RETRY_STORE,
  DRAIN_RETRY_STORE,
  DEDUPE,
  GAP_STORE,
  RATE_LIMIT,
  CIRCUIT_BREAKER,
  BACKLOG_ALARM,
  SHED,
  METRICS,
  OBSERVATIONS,
  INTERCEPTOR,
  ORDER_PER_LANE,
  GROWTH,
  INBOX,
  VERSION_GUARD;

  /** A healthy consumer has at most one feature of each of these sets. */
  private static final List<Set<Feature>> EXCLUSIVE =
      List.of(
          Set.of(ASYNC, BATCHES, BATCHES_ACROSS_KEYS, VERSION_GUARD),
          Set.of(ASYNC, INBOX, VERSION_GUARD),
          Set.of(VERSION_GUARD, TAGS),
          Set.of(VERSION_GUARD, FILTER),
          Set.of(VERSION_GUARD, DEDUPE),
          Set.of(VERSION_GUARD, RETRY_STORE, DRAIN_RETRY_STORE),
          Set.of(VERSION_GUARD, SMALL_RETRY_STORE),
          Set.of(DEDUPE, BATCHES, BATCHES_ACROSS_KEYS),
          Set.of(RETRY_STORE, DRAIN_RETRY_STORE, ORDER_PER_LANE),
          Set.of(SMALL_RETRY_STORE, DRAIN_RETRY_STORE, ORDER_PER_LANE));

  static Set<Feature> draw(Random random) {
    List<Feature> all = new ArrayList<>(List.of(values()));
    Collections.shuffle(all, random);
    Set<Feature> drawn = EnumSet.noneOf(Feature.class);
    for (Feature feature : all) {
      if (random.nextBoolean() && drawn.stream().allMatch(feature::combinesWith)) {
        drawn.add(feature);
      }
    }
    if (drawn.contains(PARK_KEY) || drawn.contains(ATTEMPT_STORE)) {
      drawn.add(DEAD_LETTERS);
    }
    if (drawn.contains(SMALL_RETRY_STORE)) {
      drawn.add(RETRY_STORE);
    }
    return drawn;
  }

  private boolean combinesWith(Feature other) {
    return EXCLUSIVE.stream().noneMatch(set -> set.contains(this) && set.contains(other));
  }

  /** The pairs of these features that the builder accepts. */
  static Set<Set<Feature>> pairs(Set<Feature> features) {
    Set<Set<Feature>> pairs = new HashSet<>();
    for (Feature one : features) {
      for (Feature other : features) {
        if (one != other && one.combinesWith(other)) {
          pairs.add(Set.of(one, other));
        }
      }
    }
    return pairs;
  }
}

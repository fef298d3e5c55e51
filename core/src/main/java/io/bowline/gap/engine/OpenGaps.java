// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The chains with missing numbers, what to report about them, and the open gaps. Pure. */
final class OpenGaps implements LaneTrack.Observer {
  private static final Comparator<Gap> GAPS_FIRST =
      Comparator.comparing((Gap gap) -> gap.state() != State.GAP).thenComparing(Gap::since);

  private final String topic;
  private final String group;
  private final Consumer<LaneTrack> toBeSaved;

  /** Chains with unreported missing numbers. */
  private final Set<LaneTrack> suspicious = new HashSet<>();

  /** Chains with missing numbers, and some that had them. */
  private final Set<LaneTrack> lacking = new LinkedHashSet<>();

  private List<GapNews> unreported = new ArrayList<>();
  private long changes;

  OpenGaps(String topic, String group, Consumer<LaneTrack> toBeSaved) {
    this.topic = topic;
    this.group = group;
    this.toBeSaved = toBeSaved;
  }

  @Override
  public void report(LaneTrack chain, Missing range, State state) {
    Gap gap = gap(chain, range, state);
    unreported.add(state == State.GAP ? new GapNews.Found(gap) : new GapNews.Changed(gap));
    toBeSaved.accept(chain);
    changes++;
  }

  @Override
  public void named(LaneTrack chain, Missing range) {
    if (range.reported()) {
      unreported.add(new GapNews.Changed(gap(chain, range, State.GAP)));
    }
    toBeSaved.accept(chain);
    changes++;
  }

  @Override
  public void suspects(LaneTrack chain) {
    suspicious.add(chain);
    lacking.add(chain);
    changes++;
  }

  @Override
  public void suspectsLess(LaneTrack chain) {
    changes++;
  }

  @Override
  public void unchecked(LaneTrack chain, long first, long last, long absent) {
    unreported.add(new GapNews.Unchecked(name(chain), first, last, absent));
  }

  @Override
  public void dropped(LaneTrack chain, Missing range) {
    unreported.add(new GapNews.Dropped(gap(chain, range), false));
    changes++;
  }

  /** A chain has left the memory; {@code stored} if the gap store has it. */
  void evicted(LaneTrack chain, boolean stored) {
    chain
        .missing()
        .forEach(range -> unreported.add(new GapNews.Dropped(gap(chain, range), stored)));
    suspicious.remove(chain);
    changes += lacking.remove(chain) ? 1 : 0;
  }

  /** A chain without a known past continues with this number. */
  void forgotten(LaneTrack chain, long number) {
    unreported.add(new GapNews.Forgotten(name(chain), number));
  }

  /** Adds a gap that does not belong to a chain. */
  void report(Gap gap) {
    unreported.add(new GapNews.Found(gap));
  }

  /** Checks for confirmed numbers that are overdue. */
  void reportOverdue(long promisedBy) {
    if (!suspicious.isEmpty()) {
      suspicious.removeIf(chain -> !chain.due(promisedBy));
    }
  }

  /** Voids confirmed numbers that are missing and were not reported. */
  void giveUpSuspects() {
    for (LaneTrack chain : suspicious) {
      for (Missing range : chain.missing()) {
        if (range.promised() && !range.reported()) {
          chain.explain(range.from(), range.to(), State.VOIDED);
          toBeSaved.accept(chain);
        }
      }
    }
  }

  /** Returns what to report, each once. */
  List<GapNews> takeNews() {
    if (unreported.isEmpty()) {
      return List.of();
    }
    List<GapNews> taken = List.copyOf(unreported);
    unreported = new ArrayList<>();
    return taken;
  }

  Gap.Chain name(LaneTrack chain) {
    return new Gap.Chain(topic, group, chain.source, chain.epoch, chain.lane);
  }

  private Gap gap(LaneTrack chain, Missing range) {
    return gap(chain, range, range.reported() ? State.GAP : State.SUSPECT);
  }

  private Gap gap(LaneTrack chain, Missing range, State state) {
    return new Gap(
        name(chain),
        range.from(),
        range.to(),
        range.keys(),
        Instant.ofEpochMilli(range.since()),
        state);
  }

  /** A counter that changes whenever the open gaps may have changed. */
  long changes() {
    return changes;
  }

  /** The missing numbers now: reported before suspected ones, the oldest first. */
  List<Gap> all() {
    lacking.removeIf(chain -> !chain.misses());
    List<Gap> open = new ArrayList<>();
    for (LaneTrack chain : lacking) {
      for (Missing range : chain.missing()) {
        open.add(gap(chain, range));
      }
    }
    open.sort(GAPS_FIRST);
    return open;
  }

  void forget(Set<Integer> lanes) {
    suspicious.removeIf(chain -> lanes.contains(chain.lane));
    if (lacking.removeIf(chain -> lanes.contains(chain.lane))) {
      changes++;
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.engine.ResentCopies;
import io.bowline.repair.engine.JudgedMessage.Original;
import io.bowline.repair.engine.KeptMessages.Kept;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The messages to resend to one group. Its size is bounded. Confined to one thread. */
public final class ResendSelection {
  /** The most letters of a selection. */
  private static final int MAX_LETTERS = 100_000;

  /** The most keys of an outbox for which newer messages are looked up. */
  private static final int MAX_KEYS = 20_000;

  final Map<Sender, OfSender> kept = new LinkedHashMap<>();

  /** The references of the recorded letters that no sender keeps. */
  final List<String> unkeptLetters = new ArrayList<>();

  final @Nullable RecordedLetters letters;

  private int letterCount;
  private boolean isCut;
  private long behindBacklog;

  /** The selected messages of one outbox. */
  static final class OfSender {
    final LongList rows = new LongList();

    /** A letter's copy may be corrected, so it is sent instead of the kept message. */
    final Map<Long, String> lettersByRow = new HashMap<>();

    /** The header {@link ResentCopies#ORIGINAL} of the copies that close lost numbers. */
    final Map<Long, String> originalsByRow = new HashMap<>();

    private final Map<String, OfKey> keys = new LinkedHashMap<>();
    String source = "";
  }

  private record OfKey(long firstRow, long messages) {}

  /**
   * Creates an empty selection.
   *
   * @param letters those of the group; null if only kept messages will be added
   */
  public ResendSelection(@Nullable RecordedLetters letters) {
    this.letters = letters;
  }

  /**
   * Adds a message if it {@linkplain JudgedMessage#isLacking is lacking}.
   *
   * @param includesPassed whether a passed message is added too
   */
  public void addIfLacking(JudgedMessage message, boolean includesPassed) {

    if (message.isBehindBacklog()) {
      behindBacklog++;
    } else if (message.isLacking()
        || (message.verdict() == MessageVerdict.PASSED && includesPassed)) {
      add(message);
    }
  }

  private void add(JudgedMessage message) {
    String letter = message.letter();
    Original original = message.original();
    if (letter != null && ++letterCount > MAX_LETTERS) {
      isCut = true;
    } else if (original != null) {
      OfSender some = add(original.sender(), original.rowId(), message.key(), original.source());
      if (letter != null) {
        some.lettersByRow.put(original.rowId(), letter);
      }
    } else if (letter != null) {
      unkeptLetters.add(letter);
    }
  }

  /**
   * Adds a kept message without a verdict, as for a backfill.
   *
   * @param source of the producer that sent it; empty if that is not known
   */
  public void add(Sender sender, Kept message, String source) {
    add(sender, message.rowId(), message.key(), source);
  }

  /** Adds the kept messages with these ids, without verdicts. */
  public void addAll(Sender sender, List<String> ids, String source) {
    Reconciliation.partition(ids)
        .forEach(some -> sender.kept().find(some).forEach(kept -> add(sender, kept, source)));
  }

  /** Adds a kept message whose copy gets this header {@link ResentCopies#ORIGINAL}. */
  void addReplacing(Sender sender, Kept message, String source, String original) {
    add(sender, message.rowId(), message.key(), source)
        .originalsByRow
        .put(message.rowId(), original);
  }

  private OfSender add(Sender sender, long row, String key, String source) {
    OfSender some = kept.computeIfAbsent(sender, _ -> new OfSender());
    some.rows.add(row);
    isCut |= some.rows.hasOverflowed();
    some.source = source.isEmpty() ? some.source : source;
    if (!key.isEmpty() && (some.keys.size() < MAX_KEYS || some.keys.containsKey(key))) {
      some.keys.merge(
          key,
          new OfKey(row, 1),
          (earlier, _) -> new OfKey(Math.min(earlier.firstRow, row), earlier.messages + 1));
    }
    return some;
  }

  /** The outboxes of which messages are selected. */
  public List<Sender> senders() {
    return List.copyOf(kept.keySet());
  }

  public long size() {
    return unkeptLetters.size() + kept.values().stream().mapToLong(one -> one.rows.size()).sum();
  }

  /** Whether more messages are lacking than one resend takes. */
  public boolean isCut() {
    return isCut;
  }

  /** How many undecided messages were left out, since they may be in the backlog. */
  public long behindBacklog() {
    return behindBacklog;
  }

  /** Of the first 20,000 keys of each outbox, those whose copies would follow newer messages. */
  List<String> findKeysWithNewerMessages() {
    Set<String> found = new LinkedHashSet<>();
    kept.forEach((sender, some) -> {
      Map<Long, Long> counts =
          sender.kept().countOfKeysFrom(some.keys.values().stream().map(OfKey::firstRow).toList());
      some.keys.forEach((key, selected) -> {
        if (counts.getOrDefault(selected.firstRow, 0L) > selected.messages) {
          found.add(key);
        }
      });
    });
    return List.copyOf(found);
  }
}

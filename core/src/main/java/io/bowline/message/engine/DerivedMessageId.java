// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Received;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an id that Bowline derived, because the id that a message carries may belong to
 * other messages too: see {@link Received#id}. Its text is {@code base~timestamp.fingerprint}. Only
 * stores need this, to find what earlier versions recorded under the base. Immutable.
 *
 * @param baseId the id in the stamp or the broker's id, by which earlier versions knew the message
 * @param brokerTimestampMillis the broker's timestamp of the message, in milliseconds since 1970; 0
 *     if it has none
 */
public record DerivedMessageId(String baseId, long brokerTimestampMillis) {
  /** Begins the token of a dedupe claim that was made by a version which knows derived ids. */
  public static final String CLAIM_TOKEN_PREFIX = "v2-";

  /** How far the clock of a sender may be ahead of the clock of a store: 1 s. */
  private static final long MAX_CLOCK_SKEW_MILLIS = 1_000;

  private static final int FINGERPRINT_BYTES = 8;
  private static final Pattern SUFFIX = Pattern.compile("~(\\d{1,18})\\.[0-9a-f]{16}");
  private static final long MAX_TIMESTAMP = 999_999_999_999_999_999L;

  /** The parts of an id; empty if it is not a derived one. */
  public static Optional<DerivedMessageId> parse(String id) {
    int at = id.lastIndexOf('~');
    if (at < 1) {
      return Optional.empty();
    }
    Matcher suffix = SUFFIX.matcher(id).region(at, id.length());
    return suffix.matches()
        ? Optional.of(new DerivedMessageId(id.substring(0, at), Long.parseLong(suffix.group(1))))
        : Optional.empty();
  }

  /**
   * Whether the message was written more than a second after this time, in milliseconds since 1970.
   * If so, what a store recorded at that time under the base part of this id was another message.
   */
  public boolean isNewerThan(long recordedAtMillis) {
    return brokerTimestampMillis - MAX_CLOCK_SKEW_MILLIS > recordedAtMillis;
  }

  /**
   * Derives an id. Stores keep it, so the result for the same message must never change.
   *
   * @param nativeId what the broker knows the message by at each delivery; may be empty
   */
  public static String of(
      String base,
      long timestamp,
      String nativeId,
      @Nullable String key,
      Map<String, String> headers,
      byte[] body) {
    MessageDigest digest = sha256();
    updateDigest(digest, nativeId);
    updateDigest(digest, key == null ? "" : "=" + key);
    updateDigest(digest, body);
    new TreeMap<>(headers)
        .forEach((name, value) -> {
          updateDigest(digest, name);
          updateDigest(digest, value);
        });
    String fingerprint = HexFormat.of().formatHex(digest.digest(), 0, FINGERPRINT_BYTES);
    return base + "~" + Math.clamp(timestamp, 0, MAX_TIMESTAMP) + "." + fingerprint;
  }

  private static void updateDigest(MessageDigest digest, String text) {
    updateDigest(digest, text.getBytes(UTF_8));
  }

  private static void updateDigest(MessageDigest digest, byte[] bytes) {
    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
    digest.update(bytes);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java has SHA-256", e);
    }
  }
}

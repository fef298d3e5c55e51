// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.engine.StampCodec;
import io.bowline.transport.engine.EncodedHeaders;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The headers of a message, with Bowline's own first, which stays bytes until its text is
 * requested.
 */
final class StampedHeaders extends AbstractMap<String, String> implements EncodedHeaders {
  private final byte[] stamp;
  private final Map<String, String> userHeaders;
  private volatile @Nullable Map<String, String> decodedHeaders;

  StampedHeaders(byte[] stamp, Map<String, String> userHeaders) {
    this.stamp = stamp;
    this.userHeaders = userHeaders;
  }

  @Override
  public void each(BiConsumer<String, byte[]> header) {
    header.accept(StampCodec.HEADER, stamp);
    if (!userHeaders.isEmpty()) {
      userHeaders.forEach((name, value) -> header.accept(name, value.getBytes(UTF_8)));
    }
  }

  /** Decodes the stamp only if that header is asked for. */
  @Override
  public @Nullable String get(Object name) {
    return StampCodec.HEADER.equals(name) ? super.get(name) : userHeaders.get(name);
  }

  @Override
  public boolean containsKey(Object name) {
    return StampCodec.HEADER.equals(name) || userHeaders.containsKey(name);
  }

  @Override
  public Set<Entry<String, String>> entrySet() {
    Map<String, String> known = decodedHeaders;
    if (known == null) {
      known = decodeHeaders();
      decodedHeaders = known;
    }
    return known.entrySet();
  }

  private Map<String, String> decodeHeaders() {
    String text = new String(stamp, UTF_8);
    if (userHeaders.isEmpty()) {
      return Map.of(StampCodec.HEADER, text);
    }
    Map<String, String> all = new LinkedHashMap<>();
    all.put(StampCodec.HEADER, text);
    all.putAll(userHeaders);
    return Collections.unmodifiableMap(all);
  }
}

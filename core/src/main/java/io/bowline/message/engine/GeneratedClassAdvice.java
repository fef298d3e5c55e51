// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

/** The cure for a class of Protobuf or Avro that has reached a JSON codec. Pure. */
public final class GeneratedClassAdvice {
  private GeneratedClassAdvice() {}

  /** The end of an error about this class; empty for any other class. */
  public static String of(Class<?> type) {
    for (Class<?> one = type; one != null; one = one.getSuperclass()) {
      if (one.getName().startsWith("com.google.protobuf.")
          || one.getName().startsWith("org.apache.avro.")) {
        return ". A class of Protobuf or Avro needs a codec of its own: add bowline-codec-kafka and"
            + " name its serializer and deserializer, as docs/reference/codecs.md shows, or"
            + " use the bytes";
      }
    }
    return "";
  }
}

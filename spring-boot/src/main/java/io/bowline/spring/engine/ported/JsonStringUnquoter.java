// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import java.util.LinkedHashMap;
import java.util.Map;

/** Reads strings that Spring wrote as JSON, with neither generation of Jackson. Pure. */
public final class JsonStringUnquoter {
  private JsonStringUnquoter() {}

  /** The headers, without the quotes that Spring Kafka puts around a UUID, a time or an enum. */
  public static Map<String, String> unquoteHeaders(Map<String, String> sent) {
    String types = sent.get("spring_json_header_types");
    if (types == null) {
      return sent;
    }
    Map<String, String> plain = new LinkedHashMap<>(sent);
    plain.replaceAll((name, value) -> {
      String entry = '"' + name + "\":";
      return types.contains(entry) && !types.contains(entry + "\"java.lang.String\"")
          ? unquote(value)
          : value;
    });
    return plain;
  }

  /** The content of a JSON string; any other text as it is. */
  static String unquote(String json) {
    try {
      return json.startsWith("\"") ? (String) JsonParser.any().from(json) : json;
    } catch (JsonParserException _) {
      return json;
    }
  }
}

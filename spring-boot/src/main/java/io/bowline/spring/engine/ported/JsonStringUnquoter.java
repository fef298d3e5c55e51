// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads strings that Spring wrote as JSON, with neither generation of Jackson. Pure. */
public final class JsonStringUnquoter {
  private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|.)");

  private JsonStringUnquoter() {}

  /** The headers, without the quotes that Spring Kafka puts around a UUID, a time or an enum. */
  public static Map<String, String> unquoteHeaders(Map<String, String> sent) {
    String types = sent.get("spring_json_header_types");
    if (types == null) {
      return sent;
    }
    Map<String, String> plain = new LinkedHashMap<>(sent);
    plain.replaceAll(
        (name, value) -> {
          String entry = '"' + name + "\":";
          return types.contains(entry) && !types.contains(entry + "\"java.lang.String\"")
              ? unquote(value)
              : value;
        });
    return plain;
  }

  /** The content of a JSON string; any other JSON as it is. */
  static String unquote(String json) {
    if (json.length() < 2 || !json.startsWith("\"") || !json.endsWith("\"")) {
      return json;
    }
    return ESCAPE
        .matcher(json.substring(1, json.length() - 1))
        .replaceAll(escape -> Matcher.quoteReplacement(decodeEscape(escape.group(1))));
  }

  private static String decodeEscape(String code) {
    if (code.length() == 5) {
      return Character.toString(Integer.parseInt(code.substring(1), 16));
    }
    int control = "bfnrt".indexOf(code);
    return control < 0 ? code : "\b\f\n\r\t".substring(control, control + 1);
  }
}

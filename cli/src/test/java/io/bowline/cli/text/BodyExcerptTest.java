// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class BodyExcerptTest {
  private static SearchText typed(String text) {
    return new SearchText(text, true, true);
  }

  private static BodyExcerpt excerpt(String body, String text) {
    return BodyExcerpt.of(body.getBytes(UTF_8), typed(text), 400).orElseThrow();
  }

  private static String marked(BodyExcerpt excerpt) {
    return excerpt.text().substring(excerpt.match().start(), excerpt.match().end());
  }

  @Test
  void aLayoutChangesOnlyTheWhiteSpaceBetweenTokens() {
    BodyExcerpt laidOut =
        excerpt(
            " {\"a\":[1.10, 1E+2,-0,12345678901234567890],\"a\":{ },\"b\":\"x, {\\\"y\\\\\"}",
            "\"a\":[1.1");
    assertEquals(
        """
        {
          "a": [
            1.10,
            1E+2,
            -0,
            12345678901234567890
          ],
          "a": {},
          "b": "x, {\\"y\\\\"
        }\
        """,
        laidOut.text());
    assertEquals("\"a\": [\n    1.1", marked(laidOut));
  }

  @Test
  void aMatchIsMarkedAsItIsStored() {
    assertEquals("K\\u00F6ln", marked(excerpt("[\"\\t\",\"K\\u00F6ln\"]", "köln")));
    assertEquals("\\ud83d\\ude00", marked(excerpt("[\"\\ud83d\\ude00\"]", "😀")));
    assertEquals("ΟΔΟΣ", marked(excerpt("η ΟΔΟΣ", "οδος")));
  }

  @Test
  void eachSpellingOfACharacterIsFound() {
    String body = "[\"İzmir \\u006Fde 5€ a\\/b \\\\n ΟΔΟΣ \\ud83d\\ude00 27\\\" K\\u00f6ln\"]";
    for (String text : List.of("izmir", "ode", "5€", "A/B", "\\n", "οδος", "😀", "27\" köln\"]")) {
      assertTrue(typed(text).isInBody(body.getBytes(UTF_8)), text);
    }
    assertFalse(typed("\"]x").isInBody(body.getBytes(UTF_8)));
  }

  @Test
  void onlyTheSpacesOfALayoutAreIgnored() {
    assertTrue(typed("1,    2").isInBody("[1,2]".getBytes(UTF_8)));
    assertTrue(typed("  \"a\": [ 1 ]").isInBody("{\"a\" :[1]}".getBytes(UTF_8)));
    assertFalse(typed("[order]: 42 ").isInBody("[order]: 421 paid".getBytes(UTF_8)));
    assertFalse(typed("12,50").isInBody("12, 50".getBytes(UTF_8)));
  }

  @Test
  void aMatchFarIntoABodyIsInView() {
    for (String end : List.of("]", "")) {
      BodyExcerpt part =
          excerpt("[" + "1,".repeat(9_000) + "\"Müller\"" + ",2".repeat(9_000) + end, "müller");
      assertEquals("Müller", marked(part));
      assertTrue(part.text().startsWith("…") && part.text().endsWith("…"), part::text);
    }
  }

  @Test
  void invalidOrDeepJsonIsPlainText() {
    String city = "\"K\\u00f6ln\"";
    for (String body :
        List.of("[" + city, "[" + city + "] x", "[".repeat(65) + city + "]".repeat(65), "{\\u0")) {
      assertFalse(typed("Köln").isInBody(body.getBytes(UTF_8)), body);
      assertEquals(body, excerpt(body, "u0").text());
      assertEquals("u0", marked(excerpt(body, "u0")));
    }
  }

  @Test
  void aStringInABinaryBodyIsFoundButHasNoExcerpt() {
    byte[] body = "..Müller".getBytes(UTF_8);
    body[0] = 0;
    body[1] = (byte) 0xe2;
    assertTrue(typed("MÜLLER").isInBody(body));
    assertEquals(Optional.empty(), BodyExcerpt.of(body, typed("MÜLLER"), 400));
  }

  @Test
  void anyKindOfSpaceBesidePunctuationIsFound() {
    for (String space : List.of(" ", "\u00a0", "\u2009", "\u3000")) {
      String body = "{\"name\":\"Sato," + space + "Ken\"}";
      assertTrue(typed(body).isInBody(body.getBytes(UTF_8)), body);
    }
  }
}

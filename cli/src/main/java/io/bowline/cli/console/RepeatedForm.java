// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Shows a form again after its input was refused, with what was typed and an example. */
final class RepeatedForm {
  private record Field(String name, String label, String example) {}

  private record Form(String button, List<Field> fields) {}

  private static final Field BODY = new Field("body", "Corrected body", "{\"amount\": 100}");
  private static final Field HEADER = new Field("header", "Header to set", "bowline-tag=placed");
  private static final Field WITHOUT = new Field("without", "Header to remove", "bowline-tag");
  private static final Field SOURCE =
      new Field("source", "Source of the key numbers", "order-service");
  private static final Field REASON =
      new Field("reason", "Reason for dismissing", "booked by hand");
  private static final Field TOPIC = new Field("topic", "Dead-letter topic", "orders.dead");
  private static final Field GROUP = new Field("group", "Group", "billing");
  private static final Field KEY = new Field("key", "Key", "customer-42");

  /** The search and the filter of dead letters are missing, since their pages have their forms. */
  private static final Map<String, Form> FORMS_BY_PATH =
      Map.of(
          "/dead-letters/causes", new Form("Open", List.of(TOPIC, GROUP)),
          "/dead-letters/correct", new Form("Correct", List.of(BODY)),
          "/keys/key", new Form("Open", List.of(KEY)),
          "/keys/edit", new Form("Correct", List.of(BODY)),
          "/outbox/correct", new Form("Correct", List.of(BODY, HEADER, WITHOUT, SOURCE)),
          "/outbox/retry", new Form("Retry", List.of(SOURCE)),
          "/outbox/drop", new Form("Drop", List.of(SOURCE)),
          "/gaps/dismiss", new Form("Dismiss", List.of(REASON)));

  private RepeatedForm() {}

  /** Returns the values of the template {@code form}; null if the request has no typed field. */
  static @Nullable Map<String, Object> modelOf(
      String method, String path, HttpRequestParameters parameters) {
    Form form = FORMS_BY_PATH.get(path);
    if (form == null) {
      return null;
    }
    Map<String, String> others = parameters.toMap();
    List<Map<String, Object>> fields = new ArrayList<>();
    for (Field field : form.fields) {
      String typed = others.remove(field.name);
      if (typed != null) {
        fields.add(
            PageView.model(
                "name",
                field.name,
                "label",
                field.label,
                "example",
                field.example,
                "multiline",
                field.equals(BODY),
                "value",
                typed.replace("\r\n", "\n")));
      }
    }
    // A GET drops the query of its target, and a hidden field changes the line ends of a key.
    ConsoleLink target = new ConsoleLink(path);
    List<Map<String, Object>> hidden = new ArrayList<>();
    for (Map.Entry<String, String> other : others.entrySet()) {
      if (method.equals("GET")) {
        hidden.add(PageView.model("name", other.getKey(), "value", other.getValue()));
      } else {
        target = target.withParameter(other.getKey(), other.getValue());
      }
    }
    return fields.isEmpty()
        ? null
        : PageView.model(
            "method",
            method,
            "target",
            target,
            "hidden",
            hidden,
            "fields",
            fields,
            "button",
            form.button);
  }
}

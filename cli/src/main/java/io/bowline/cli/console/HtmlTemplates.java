// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.mustachejava.DefaultMustacheFactory;
import com.github.mustachejava.reflect.MapObjectHandler;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The templates and static files of the console. Templates escape every value. Thread-safe. */
public final class HtmlTemplates {
  private static final Map<String, String> CONTENT_TYPES_BY_PATH =
      Map.of(
          "/console.css", "text/css",
          "/console.js", "text/javascript",
          "/icon.svg", "image/svg+xml");

  private final DefaultMustacheFactory templates =
      new DefaultMustacheFactory(
          name -> new StringReader(readResource(name.replace(".css.mustache", ".css"))));

  public HtmlTemplates() {
    // Templates read only maps, and call no methods.
    templates.setObjectHandler(new MapObjectHandler());
  }

  Optional<ConsoleResponse> serveStaticFile(String path) {
    return Optional.ofNullable(CONTENT_TYPES_BY_PATH.get(path))
        .map(type -> ConsoleResponse.of(200, type, readResource(path.substring(1))));
  }

  /** Renders a template within the layout that every page has. */
  String render(String name, Map<String, Object> model) {
    StringWriter page = new StringWriter();
    for (String part : List.of("top", name, "bottom")) {
      templates.compile(part + ".mustache").execute(page, model);
    }
    return page.toString();
  }

  /** Renders a template that is a whole page, without the shared layout. */
  public String renderWithoutLayout(String name, Map<String, ?> model) {
    return templates.compile(name + ".mustache").execute(new StringWriter(), model).toString();
  }

  private static String readResource(String name) {
    try (InputStream in = HtmlTemplates.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static java.util.stream.Collectors.joining;

import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/** Each Java block of a page compiles, or is an excerpt of a file that the build compiles. */
final class SampleRules {
  private static final String EXCERPT = "from: ";
  private static final String FOREIGN = "not compiled: ";
  private static final String ADVICE = "See \"Samples\" in docs/internals/conventions.md";

  private static final String IMPORTS =
      """
      java.io.* java.math.* java.net.* java.nio.charset.* java.nio.file.* java.sql.* java.time.*
      java.util.* java.util.concurrent.* java.util.concurrent.atomic.* java.util.function.*
      java.util.stream.* javax.sql.* org.slf4j.* org.junit.jupiter.api.Test
      org.junit.jupiter.api.BeforeEach org.junit.jupiter.api.AfterEach
      io.micrometer.core.instrument.MeterRegistry io.micrometer.core.instrument.simple.*
      io.micrometer.observation.* com.mongodb.client.* org.bson.Document
      org.springframework.beans.factory.annotation.* org.springframework.boot.*
      org.springframework.boot.autoconfigure.* org.springframework.boot.test.context.*
      org.springframework.context.annotation.* org.springframework.context.event.*
      org.springframework.jdbc.core.* org.springframework.jdbc.core.simple.*
      org.springframework.messaging.handler.annotation.* org.springframework.stereotype.*
      org.springframework.test.context.* org.springframework.transaction.annotation.*
      org.springframework.transaction.event.* org.springframework.transaction.support.*
      """;

  private static final String STATIC_IMPORTS =
      "import static java.time.Duration.*; import static org.junit.jupiter.api.Assertions.*;";

  private static final String ON_EVERY_PAGE =
      """
      Bowline bowline; String address; TopicSpec topic; ReliableProducer producer;
      ReliableConsumer consumer; Handler handler; DataSource dataSource; Connection connection;
      MeterRegistry meterRegistry; Logger log;
      """;

  private final List<SourceFile> files;

  SampleRules(List<SourceFile> files) {
    this.files = files;
  }

  /** Whether a file is a page whose samples users may copy. */
  static boolean isForUsers(SourceFile file) {
    return file.path().matches("(README|examples/tutorial/README|docs/.*)\\.md");
  }

  /** The compiler's errors in the Java blocks of these pages. */
  Stream<Finding> errors(List<SourceFile> pages) {
    String imports = automaticImports();
    List<Source> sources = new ArrayList<>();
    for (SourceFile page : pages) {
      Sample common = new Sample(new CodeBlock(page, 1, CodeBlock.GIVEN, "", ON_EVERY_PAGE), "");
      List<Sample> samples = new ArrayList<>();
      for (CodeBlock block : CodeBlock.of(page)) {
        if (isCompiled(block)) {
          samples.add(new Sample(block, "Sample" + (sources.size() + samples.size())));
        }
      }
      for (int i = 0; i < samples.size(); i++) {
        List<Sample> others = new ArrayList<>(samples.subList(i + 1, samples.size()));
        Collections.reverse(others);
        others.add(common);
        others.addAll(samples.subList(0, i));
        sources.add(new Source(samples.get(i), samples.get(i).source(imports, others)));
      }
    }
    return compile(sources).stream()
        .filter(problem -> problem.getKind() == Diagnostic.Kind.ERROR)
        .map(SampleRules::finding)
        .distinct();
  }

  private static boolean isCompiled(CodeBlock block) {
    return List.of("java", CodeBlock.GIVEN).contains(block.language())
        && !block.remark().startsWith(EXCERPT)
        && !block.remark().startsWith(FOREIGN);
  }

  private String automaticImports() {
    Stream<String> api =
        files.stream()
            .filter(file -> file.isJava() && file.isMain())
            .filter(file ->
                file.module()
                    .matches("core|spring-boot|transport-.*|(stores|codecs|testing)/[^/]*"))
            .map(file -> file.folder().replaceFirst(".*/java/", "").replace('/', '.') + ".*")
            .filter(name -> !name.matches(".*\\.(engine|simulation)\\..*"))
            .distinct();
    return Stream.concat(api, Stream.of(IMPORTS.split("\\s+")))
        .map(name -> "import " + name + ";")
        .collect(joining(" ", STATIC_IMPORTS, " "));
  }

  private static List<Diagnostic<? extends JavaFileObject>> compile(List<Source> sources) {
    DiagnosticCollector<JavaFileObject> problems = new DiagnosticCollector<>();
    List<String> options =
        List.of("-proc:none", "--release=25", "--should-stop=ifError=FLOW", "-Xmaxerrs", "1000");
    try {
      ((JavacTask)
              ToolProvider.getSystemJavaCompiler()
                  .getTask(null, null, problems, options, null, sources))
          .analyze();
    } catch (IOException failure) {
      throw new UncheckedIOException("Compiling the samples", failure);
    }
    return problems.getDiagnostics();
  }

  private static Finding finding(Diagnostic<? extends JavaFileObject> error) {
    String text =
        error
            .getMessage(Locale.ROOT)
            .replaceAll("\\s+location: class samples.*", "")
            .replaceAll("\\s+", " ");
    if (!(error.getSource() instanceof Source source)) {
      return new Finding("the compiler", text, ADVICE);
    }
    int line = source.block.line() + (int) error.getLineNumber() - 1;
    return source.block.page().finding(line, text, ADVICE);
  }

  /** The blocks that differ from the file which they quote, other than in indentation. */
  Stream<Finding> staleExcerpts(SourceFile page) {
    return CodeBlock.of(page).stream()
        .filter(block -> block.remark().startsWith(EXCERPT))
        .filter(block -> files.stream().noneMatch(file -> quotes(block, file)))
        .map(block -> page.finding(block.line(), "not " + block.remark(), "Copy it again"));
  }

  private static boolean quotes(CodeBlock block, SourceFile file) {
    return block.remark().equals(EXCERPT + file.path())
        && Collections.indexOfSubList(stripped(file.text()), stripped(block.code())) >= 0;
  }

  private static List<String> stripped(String text) {
    return text.lines().map(String::strip).toList();
  }

  private static final class Source extends SimpleJavaFileObject {
    private final CodeBlock block;
    private final String text;

    Source(Sample sample, String text) {
      super(URI.create("sample:///" + sample.name() + ".java"), Kind.SOURCE);
      this.block = sample.block();
      this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
      return text;
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.bowline.twins;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.bowline.message.BowlineEvent;
import org.springframework.context.ApplicationEvent;

/** Declarations that would fail the start of every test that scans their package. */
public final class WrongEvents {
  private WrongEvents() {}

  /** Names a key that it does not have. */
  @BowlineEvent(topic = "orders", key = "customer", type = "keyless")
  public record NoSuchKey() {}

  /** Needs a property. */
  @BowlineEvent(topic = "${stage}.orders", type = "staged")
  public record Staged(String text) {}

  /** Would send the bean that publishes it. */
  @BowlineEvent(topic = "orders", type = "with.source")
  public static class WithSource extends ApplicationEvent {
    private static final long serialVersionUID = 1;

    public WithSource() {
      super("a bean");
    }
  }

  /** Keeps that bean to itself. */
  @BowlineEvent(type = "without.source")
  @JsonIgnoreProperties("source")
  public static final class WithoutSource extends WithSource {
    private static final long serialVersionUID = 1;
  }

  /** Has one type name for any content. */
  @BowlineEvent(topic = "orders", type = "envelope")
  public record Envelope<T>(T content) {}
}

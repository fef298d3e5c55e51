// SPDX-License-Identifier: Apache-2.0
package io.bowline.versions;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.bowline.message.BowlineEvent;
import org.jspecify.annotations.Nullable;

/** The events of a shop, as several of its releases declare them. */
public final class EventVersions {
  private EventVersions() {}

  @BowlineEvent(topic = "orders", key = "customerId", type = "placed")
  public record Placed(String customerId, String currency) {}

  @BowlineEvent(topic = "orders", key = "customerId", type = "placed")
  public record PlacedWithChannel(
      @JsonAlias("customer_id") String customerId, String currency, @Nullable String channel) {}

  @BowlineEvent(topic = "orders", key = "customerId", type = "placed")
  public record PlacedWithPrimitive(String customerId, String currency, long cents) {}

  @BowlineEvent(topic = "orders", key = "customerId", type = "placed")
  public record PlacedWithUnit(String customerId, String unit) {}

  @BowlineEvent(topic = "orders", key = "customerId", type = "accepted", formerTypes = "placed")
  public record Accepted(String customerId, @JsonAlias("currency") String unit) {}

  @BowlineEvent(topic = "orders", key = "customerId", type = "cancelled")
  public record Cancelled(String customerId) {}

  /** Has renamed the currency, and happens to write the same value under another name. */
  @BowlineEvent(topic = "orders", key = "customerId", type = "placed")
  public record PlacedWithConstant(String customerId, String unit) {
    public String getHomeCurrency() {
      return "EUR";
    }
  }
}

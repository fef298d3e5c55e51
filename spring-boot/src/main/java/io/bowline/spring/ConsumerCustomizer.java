// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.ConsumerBuilder;

/** A bean that changes the settings of consumers for {@link BowlineListener} before they start. */
@FunctionalInterface
public interface ConsumerCustomizer {

  /**
   * Sets what neither annotation nor properties can say; it comes after both.
   *
   * @param listener the annotation, with its placeholders and expressions resolved, and with the
   *     group, the id and the event's topic filled in where it leaves them out. Of several methods
   *     with one consumer, it is that of the first
   */
  void customize(ConsumerBuilder consumer, BowlineListener listener);
}

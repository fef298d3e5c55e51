// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks;

/**
 * A running service that follows a sample of the manual. It sends each order through an outbox to
 * the topic {@code orders}, with one key for all. Its group {@code billing} has an inbox, and
 * inserts two rows into {@code invoice_line}: one for the goods and, after it has called the {@link
 * Surroundings#askForTax tax service}, one for the tax.
 */
public interface Shop extends AutoCloseable {
  /** Inserts a row into {@code purchase} and appends its message, in one transaction. */
  void place(String order) throws Exception;

  @Override
  void close();
}

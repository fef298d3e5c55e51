// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

/** What a search must have read completely before the lack of a finding there means anything. */
enum Evidence {
  /** The topic, from its oldest retained message on. */
  EARLIER_MESSAGES,
  DEAD_LETTERS,
  RETRY_STORES,
  /** Inboxes and dedupe stores. */
  PROCESSED_IDS
}

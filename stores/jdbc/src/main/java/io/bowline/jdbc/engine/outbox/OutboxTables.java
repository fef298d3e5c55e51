// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.Script;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.outbox.engine.store.OutboxMessages;

/** The tables of outboxes. */
public final class OutboxTables {
  /** A lane number that no row has. */
  static final int NO_LANE = Integer.MIN_VALUE;

  /**
   * The lane of the placeholder rows of appends that are deferred until the commit. No relay owns
   * this lane.
   */
  public static final int DEFERRED_APPENDS_LANE = OutboxMessages.LANE_COUNT;

  public static final Table PENDING_MESSAGES =
      new Table(
          "bowline_outbox",
          "id, outbox, lane, line_key, key_number, topic, key_name, message_id, message,"
              + " appended_at");
  static final Table LANE_LEASES =
      new Table("bowline_outbox_lane", "outbox, lane, owner, epoch, free_at");
  static final Table RELAY_REGISTRATIONS =
      new Table("bowline_outbox_relay", "outbox, relay, alive_until");
  public static final Table PARKED_KEYS =
      new Table(
          "bowline_outbox_parked",
          "outbox, line_key, lane, topic, key_name, message_id, reason, parked_at");

  public static final Table SENT_MESSAGES =
      new Table(
          "bowline_outbox_sent",
          "id, outbox, lane, line_key, key_number, topic, key_name, message_id, message,"
              + " appended_at, sent_at");

  public static final Table SENT_LANE_NUMBERS =
      new Table(
          "bowline_outbox_number",
          "chain_key, lane_number, outbox, message_id, recorded",
          Script.RESEND);
  public static final Table SCHEDULED =
      new Table(
          "bowline_outbox_scheduled",
          "message_key, id, outbox, lane, line_key, topic, key_name, message_id, message_size,"
              + " message, due_at, scheduled_at",
          Script.SCHEDULED);

  private OutboxTables() {}

  /** The negative lane to which the rows of a lane's parked keys are moved aside. */
  public static int parkingLaneOf(int lane) {
    return -1 - lane;
  }
}

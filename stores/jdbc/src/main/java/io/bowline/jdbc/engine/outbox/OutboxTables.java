// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.outbox.engine.store.OutboxMessages;

/** The tables of outboxes. */
public final class OutboxTables {
  /** A lane number that no row has. */
  static final int NO_LANE = Integer.MIN_VALUE;

  /** The lane of appended rows until the commit numbers them. No relay owns it. */
  public static final int DEFERRED_APPENDS_LANE = OutboxMessages.LANE_COUNT;

  public static final RequiredTable PENDING_MESSAGES =
      new RequiredTable(
          "bowline_outbox",
          "id, outbox, lane, line_key, key_number, topic, key_name, message_id, message,"
              + " appended_at");
  static final RequiredTable LANE_LEASES =
      new RequiredTable("bowline_outbox_lane", "outbox, lane, owner, epoch, free_at");
  static final RequiredTable RELAY_REGISTRATIONS =
      new RequiredTable("bowline_outbox_relay", "outbox, relay, alive_until");
  public static final RequiredTable PARKED_KEYS =
      new RequiredTable(
          "bowline_outbox_parked",
          "outbox, line_key, lane, topic, key_name, message_id, reason, parked_at");

  public static final RequiredTable SENT_MESSAGES =
      new RequiredTable(
          "bowline_outbox_sent",
          "id, outbox, lane, line_key, key_number, topic, key_name, message_id, message,"
              + " appended_at, sent_at");

  public static final RequiredTable SENT_LANE_NUMBERS =
      new RequiredTable(
          "bowline_outbox_number", "chain_key, lane_number, outbox, message_id, recorded");
  public static final RequiredTable SCHEDULED =
      new RequiredTable(
          "bowline_outbox_scheduled",
          "message_key, id, outbox, lane, line_key, topic, key_name, message_id, message_size,"
              + " message, due_at, scheduled_at",
          SchemaScript.SCHEDULED);

  private OutboxTables() {}

  /** The negative lane to which the rows of a lane's parked keys are moved aside. */
  public static int parkingLaneOf(int lane) {
    return -1 - lane;
  }
}

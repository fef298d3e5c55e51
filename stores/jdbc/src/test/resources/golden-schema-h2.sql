-- Bowline's tables in H2. Each statement may be run again: what is there stays as it is.
-- A key of 16 bytes is the beginning of the SHA-256 of what names the row, whatever its length;
-- the columns beside it are for people.

-- Who may save what a group has completed of a lane.
create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
);

-- What a group has completed of the messages of one incarnation of a producer in a lane.
create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state binary large object not null,
  saved_at timestamp(6) with time zone not null,
  primary key (lane_key, chain_key)
);

-- Worker ids of Snowflake ids. Times are milliseconds since 1970: free_at by the
-- database's clock, used_up_to by that of whoever had it. Worker -1 is there to be locked.
create table if not exists bowline_worker_lease (
  name varchar(64) not null,
  worker integer not null,
  owner varchar(64) not null,
  free_at bigint not null,
  used_up_to bigint not null,
  primary key (name, worker)
);

-- The last number that was reserved of each counter of message ids.
create table if not exists bowline_id_counter (
  name varchar(64) not null,
  last_number bigint not null,
  primary key (name)
);

-- Each row that was ever here stands for 1,000 numbers of message ids. The newest must stay.
create table if not exists bowline_id_high (
  high bigint not null generated always as identity,
  made_at timestamp not null,
  primary key (high)
);

-- The last number that was drawn of each key. A row that is removed begins
-- anew with 1.
create table if not exists bowline_key_sequence (
  sequence_key binary(16) not null,
  source varchar(255) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  drawn_at timestamp(6) with time zone not null,
  primary key (sequence_key)
);

-- How many attempts at a message began that did not end well yet.
create table if not exists bowline_attempt (
  message_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  attempts integer not null,
  touched_at timestamp(6) with time zone not null,
  primary key (message_key)
);

create index if not exists bowline_attempt_touched on bowline_attempt (touched_at);

-- Which messages took effect in this database. done_at is in milliseconds
-- since 1970.
create table if not exists bowline_inbox (
  message_key binary(16) not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  done_at bigint not null,
  source varchar(255),
  appended_at bigint,
  written_by bigint,
  primary key (message_key)
);

create index if not exists bowline_inbox_old on bowline_inbox (group_key, done_at);

-- Who first sent the message, when an outbox took it, and which transaction wrote the row.
execute immediate (select case when count(*) = 0 then
    'alter table bowline_inbox add column (source varchar(255), appended_at bigint, written_by bigint)' else 'set @bowline_alter 0' end
  from information_schema.columns where table_schema = current_schema and lower(table_name) = 'bowline_inbox' and lower(column_name) = 'written_by');

-- The groups that have an inbox here. It has the row of every message that took effect since
-- complete_since, in milliseconds since 1970. The last three columns are those of the group's own
-- reconciliation; missing is null if that has no sender.
create table if not exists bowline_inbox_group (
  reader_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  inbox_name varchar(255) not null,
  dead_letter_topic varchar(255) not null,
  complete_since bigint not null,
  check_due_at bigint,
  checked_at bigint,
  missing bigint,
  primary key (reader_key)
);

-- Up to which time of its own clock each outbox was reconciled with a group.
create table if not exists bowline_inbox_checked (
  reader_key binary(16) not null,
  sender_key binary(16) not null,
  sender varchar(255) not null,
  checked_until bigint not null,
  primary key (reader_key, sender_key)
);

-- The messages that a group's reconciliation checks again, and those whose loss is dismissed.
create table if not exists bowline_inbox_unsettled (
  reader_key binary(16) not null,
  id_key binary(16) not null,
  message_id varchar(255) not null,
  verdict varchar(32) not null,
  primary key (reader_key, id_key)
);

-- The messages that a group has set aside as dead letters or shed, with a copy of each letter's
-- message. The times are milliseconds since 1970.
create table if not exists bowline_inbox_letter (
  letter_key binary(16) not null,
  owner_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  inbox_id varbinary not null,
  message_id varchar(255) not null,
  key_name varchar(255) not null,
  letter_topic varchar(255) not null,
  state varchar(16) not null,
  source varchar(255) not null,
  appended_at bigint not null,
  message binary large object,
  recorded_at bigint not null,
  changed_at bigint not null,
  handled_at bigint,
  primary key (letter_key)
);
create index if not exists bowline_inbox_letter_old on bowline_inbox_letter (owner_key, recorded_at, letter_key);

-- The numbers of the messages that a group has filtered, or skipped as unknown types: a bit for
-- each number from first_number on.
create table if not exists bowline_inbox_filtered (
  row_key binary(16) not null,
  chain_key binary(16) not null,
  first_number bigint not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  numbers varbinary(1024) not null,
  recorded bigint not null,
  primary key (row_key)
);
create index if not exists bowline_inbox_filtered_chain on bowline_inbox_filtered (chain_key, first_number);
create index if not exists bowline_inbox_filtered_old on bowline_inbox_filtered (group_key, recorded);

-- Which messages took effect, and who is at work on one. Milliseconds since
-- 1970 by the database's clock: until_at is when a lease ends, or when the message was done.
create table if not exists bowline_dedupe (
  message_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  token varchar(64) not null,
  done smallint not null,
  until_at bigint not null,
  primary key (message_key)
);

create index if not exists bowline_dedupe_until on bowline_dedupe (until_at);

-- Locks: who has which, and its last fencing token. free_at is in milliseconds since 1970 by the
-- database's clock.
create table if not exists bowline_lock (
  lock_key binary(16) not null,
  name varchar(255) not null,
  owner varchar(64) not null,
  token bigint not null,
  free_at bigint not null,
  primary key (lock_key)
);

create index if not exists bowline_lock_free on bowline_lock (free_at);

-- The greatest fencing token that wrote under each name.
create table if not exists bowline_fence (
  fence_key binary(16) not null,
  name varchar(255) not null,
  token bigint not null,
  touched_at timestamp(6) with time zone not null,
  primary key (fence_key)
);

create index if not exists bowline_fence_touched on bowline_fence (touched_at);

-- The chains of which it is written down how much was sent. A source is kept whole,
-- in UTF-8.
create table if not exists bowline_sent_chain (
  chain_key binary(16) not null,
  topic_key binary(16) not null,
  topic varchar(255) not null,
  lane integer not null,
  source binary large object not null,
  epoch bigint not null,
  primary key (chain_key)
);

create index if not exists bowline_sent_chain_topic on bowline_sent_chain (topic_key);

-- How far a chain was sent by when, in microseconds since 1970 by its producer's clock.
create table if not exists bowline_sent_mark (
  chain_key binary(16) not null,
  marked bigint not null,
  last_number bigint not null,
  primary key (chain_key, marked)
);

create index if not exists bowline_sent_mark_marked on bowline_sent_mark (marked);

-- The last number of each key that took effect. skipped has numbers that were
-- passed over; waits_since is in milliseconds since 1970 by the database's clock, 0 if the next
-- number is not waited for.
create table if not exists bowline_version (
  version_key binary(16) not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  source varchar(255) not null,
  epoch bigint not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  skipped varchar(1300) not null,
  waits_first bigint not null,
  waits_last bigint not null,
  waits_since bigint not null,
  touched_at bigint not null,
  primary key (version_key)
);

create index if not exists bowline_version_waits on bowline_version (group_key, waits_since);

-- Messages that wait for a relay. Those of parked keys lie in lane -1 - lane.
-- key_number is below 0 for what was sent before under that number, and is sent again.
-- message is what is sent, appended_at is in milliseconds since 1970 by the database's clock.
create table if not exists bowline_outbox (
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key binary(16) not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message binary large object not null,
  appended_at bigint not null,
  primary key (id)
);

create index if not exists bowline_outbox_next on bowline_outbox (outbox, lane, id);

-- Which relay has which lane of an outbox; free_at is in milliseconds since 1970 by the database's
-- clock.
create table if not exists bowline_outbox_lane (
  outbox varchar(64) not null,
  lane integer not null,
  owner varchar(64) not null,
  epoch bigint not null,
  free_at bigint not null,
  primary key (outbox, lane)
);

-- The relays of an outbox, and until when each of them lives if nothing more is heard of it.
create table if not exists bowline_outbox_relay (
  outbox varchar(64) not null,
  relay varchar(64) not null,
  alive_until bigint not null,
  primary key (outbox, relay)
);

-- The keys of an outbox whose messages wait for a person, since one of them was refused.
create table if not exists bowline_outbox_parked (
  outbox varchar(64) not null,
  line_key binary(16) not null,
  lane integer not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  reason varchar(1000) not null,
  parked_at bigint not null,
  primary key (outbox, line_key)
);

-- Messages of outboxes that keep what was sent, for a while. sent_at is in
-- milliseconds since 1970 by the database's clock.
create table if not exists bowline_outbox_sent (
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key binary(16) not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message binary large object not null,
  appended_at bigint not null,
  sent_at bigint not null,
  primary key (id)
);

create index if not exists bowline_outbox_sent_key on bowline_outbox_sent (outbox, line_key, key_number);

create index if not exists bowline_outbox_sent_message on bowline_outbox_sent (outbox, message_id);

create index if not exists bowline_outbox_sent_old on bowline_outbox_sent (outbox, sent_at);

-- The lane numbers of sent messages, by which those of a gap are found.
-- chain_key is the beginning of the SHA-256 of outbox, topic, lane, source and epoch.
-- recorded is in milliseconds since 1970, by the database's clock.
create table if not exists bowline_outbox_number (
  chain_key binary(16) not null,
  lane_number bigint not null,
  outbox varchar(64) not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number)
);

create index if not exists bowline_outbox_number_old on bowline_outbox_number (outbox, recorded);

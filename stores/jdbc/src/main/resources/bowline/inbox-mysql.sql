-- The part of schema-mysql.sql for the inbox.
-- Each statement may be run again.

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
  primary key (message_key),
  index bowline_inbox_old (group_key, done_at)
) character set utf8mb4;

-- Who first sent the message, when an outbox took it, and which transaction wrote the row. Adding
-- these columns does not rewrite the table, and waits at most a second for its lock.
set @bowline_alter = (select if(count(*) = 0,
    'alter table bowline_inbox add column source varchar(255), add column appended_at bigint, add column written_by bigint, algorithm = instant', 'do 0')
  from information_schema.columns where table_schema = database() and table_name = 'bowline_inbox' and column_name = 'written_by');
prepare bowline_alter from @bowline_alter;
set @bowline_lock_wait = @@session.lock_wait_timeout, session lock_wait_timeout = 1;
execute bowline_alter;
set session lock_wait_timeout = @bowline_lock_wait;
deallocate prepare bowline_alter;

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
) character set utf8mb4;

-- Up to which time of its own clock each outbox was reconciled with a group.
create table if not exists bowline_inbox_checked (
  reader_key binary(16) not null,
  sender_key binary(16) not null,
  sender varchar(255) not null,
  checked_until bigint not null,
  primary key (reader_key, sender_key)
) character set utf8mb4;

-- The messages that a group's reconciliation checks again, and those whose loss is dismissed.
create table if not exists bowline_inbox_unsettled (
  reader_key binary(16) not null,
  id_key binary(16) not null,
  message_id varchar(255) not null,
  verdict varchar(32) not null,
  primary key (reader_key, id_key)
) character set utf8mb4;

-- The messages that a group has set aside as dead letters or shed, with a copy of each letter's
-- message. The times are milliseconds since 1970.
create table if not exists bowline_inbox_letter (
  letter_key binary(16) not null,
  owner_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  inbox_id mediumblob not null,
  message_id varchar(255) not null,
  key_name varchar(255) not null,
  letter_topic varchar(255) not null,
  state varchar(16) not null,
  source varchar(255) not null,
  appended_at bigint not null,
  message longblob,
  recorded_at bigint not null,
  changed_at bigint not null,
  handled_at bigint,
  primary key (letter_key),
  index bowline_inbox_letter_old (owner_key, recorded_at, letter_key)
) character set utf8mb4;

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
  primary key (row_key),
  index bowline_inbox_filtered_chain (chain_key, first_number),
  index bowline_inbox_filtered_old (group_key, recorded)
) character set utf8mb4;

-- The gap store of the inbox.
create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
) character set utf8mb4;

-- Also records on which broker each topic is.
create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state mediumblob not null,
  saved_at datetime(6) not null,
  primary key (lane_key, chain_key)
) character set utf8mb4;

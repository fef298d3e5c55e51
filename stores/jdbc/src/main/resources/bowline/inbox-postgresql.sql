-- The part of schema-postgresql.sql for the inbox.
-- Each statement may be run again.

create table if not exists bowline_inbox (
  message_key bytea not null,
  group_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  done_at bigint not null,
  primary key (message_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_inbox_old'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_inbox_old on bowline_inbox (group_key, done_at); end if; end';

-- Who first sent the message, when an outbox took it, and which transaction wrote the row. Adding
-- these columns does not rewrite the table, and waits at most a second for its lock.
do 'begin if not exists (select from pg_attribute where attname = ''written_by''
    and attrelid = to_regclass(quote_ident(current_schema()) || ''.bowline_inbox'')) then
  set local lock_timeout = 1000; alter table bowline_inbox add column if not exists source varchar(255), add column if not exists appended_at bigint, add column if not exists written_by bigint; end if; end';

-- The groups that have an inbox here. It has the row of every message that took effect since
-- complete_since, in milliseconds since 1970. The last three columns are those of the group's own
-- reconciliation; missing is null if that has no sender.
create table if not exists bowline_inbox_group (
  reader_key bytea not null,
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
  reader_key bytea not null,
  sender_key bytea not null,
  sender varchar(255) not null,
  checked_until bigint not null,
  primary key (reader_key, sender_key)
);

-- The messages that a group's reconciliation checks again, and those whose loss is dismissed.
create table if not exists bowline_inbox_unsettled (
  reader_key bytea not null,
  id_key bytea not null,
  message_id varchar(255) not null,
  verdict varchar(32) not null,
  primary key (reader_key, id_key)
);

-- The messages that a group has set aside as dead letters or shed, with a copy of each letter's
-- message. The times are milliseconds since 1970.
create table if not exists bowline_inbox_letter (
  letter_key bytea not null,
  owner_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  inbox_id bytea not null,
  message_id varchar(255) not null,
  key_name varchar(255) not null,
  letter_topic varchar(255) not null,
  state varchar(16) not null,
  source varchar(255) not null,
  appended_at bigint not null,
  message bytea,
  recorded_at bigint not null,
  changed_at bigint not null,
  handled_at bigint,
  primary key (letter_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_inbox_letter_old'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_inbox_letter_old on bowline_inbox_letter (owner_key, recorded_at, letter_key); end if; end';

-- The numbers of the messages that a group has filtered, or skipped as unknown types: a bit for
-- each number from first_number on.
create table if not exists bowline_inbox_filtered (
  row_key bytea not null,
  chain_key bytea not null,
  first_number bigint not null,
  group_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  numbers bytea not null,
  recorded bigint not null,
  primary key (row_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_inbox_filtered_chain'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_inbox_filtered_chain on bowline_inbox_filtered (chain_key, first_number); end if; end';
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_inbox_filtered_old'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_inbox_filtered_old on bowline_inbox_filtered (group_key, recorded); end if; end';

-- The gap store of the inbox.
create table if not exists bowline_gap_lane (
  lane_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
);

-- Also records on which broker each topic is.
create table if not exists bowline_gap_chain (
  lane_key bytea not null,
  chain_key bytea not null,
  source varchar(255) not null,
  epoch bigint not null,
  state bytea not null,
  saved_at timestamp with time zone not null,
  primary key (lane_key, chain_key)
);

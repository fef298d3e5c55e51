-- The parts of schema-postgresql.sql for the outbox and its relay.
-- Each statement may be run again.

create table if not exists bowline_key_sequence (
  sequence_key bytea not null,
  source varchar(255) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  drawn_at timestamp with time zone not null,
  primary key (sequence_key)
);

create table if not exists bowline_outbox (
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key bytea not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message bytea not null,
  appended_at bigint not null,
  primary key (id)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_outbox_next'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_outbox_next on bowline_outbox (outbox, lane, id); end if; end';

create table if not exists bowline_outbox_lane (
  outbox varchar(64) not null,
  lane integer not null,
  owner varchar(64) not null,
  epoch bigint not null,
  free_at bigint not null,
  primary key (outbox, lane)
);

create table if not exists bowline_outbox_relay (
  outbox varchar(64) not null,
  relay varchar(64) not null,
  alive_until bigint not null,
  primary key (outbox, relay)
);

create table if not exists bowline_outbox_parked (
  outbox varchar(64) not null,
  line_key bytea not null,
  lane integer not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  reason varchar(1000) not null,
  parked_at bigint not null,
  primary key (outbox, line_key)
);

create table if not exists bowline_outbox_sent (
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key bytea not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message bytea not null,
  appended_at bigint not null,
  sent_at bigint not null,
  primary key (id)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_outbox_sent_key'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_outbox_sent_key on bowline_outbox_sent (outbox, line_key, key_number); end if; end';
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_outbox_sent_message'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_outbox_sent_message on bowline_outbox_sent (outbox, message_id); end if; end';
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_outbox_sent_old'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_outbox_sent_old on bowline_outbox_sent (outbox, sent_at); end if; end';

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

create table if not exists bowline_outbox_number (
  chain_key bytea not null,
  lane_number bigint not null,
  outbox varchar(64) not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number)
);

do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_outbox_number_old'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_outbox_number_old on bowline_outbox_number (outbox, recorded); end if; end';

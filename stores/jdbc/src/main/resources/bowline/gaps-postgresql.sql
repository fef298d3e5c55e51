-- The part of schema-postgresql.sql for the gap store and the sent log.
-- Each statement may be run again.

create table if not exists bowline_gap_lane (
  lane_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
);

create table if not exists bowline_gap_chain (
  lane_key bytea not null,
  chain_key bytea not null,
  source varchar(255) not null,
  epoch bigint not null,
  state bytea not null,
  saved_at timestamp with time zone not null,
  primary key (lane_key, chain_key)
);

create table if not exists bowline_sent_chain (
  chain_key bytea not null,
  topic_key bytea not null,
  topic varchar(255) not null,
  lane integer not null,
  source bytea not null,
  epoch bigint not null,
  primary key (chain_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_sent_chain_topic'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_sent_chain_topic on bowline_sent_chain (topic_key); end if; end';

create table if not exists bowline_sent_mark (
  chain_key bytea not null,
  marked bigint not null,
  last_number bigint not null,
  primary key (chain_key, marked)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_sent_mark_marked'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_sent_mark_marked on bowline_sent_mark (marked); end if; end';

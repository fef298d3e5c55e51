-- The part of schema-h2.sql for the gap store and the sent log.
-- Each statement may be run again.

create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
);

create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state binary large object not null,
  saved_at timestamp(6) with time zone not null,
  primary key (lane_key, chain_key)
);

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

create table if not exists bowline_sent_mark (
  chain_key binary(16) not null,
  marked bigint not null,
  last_number bigint not null,
  primary key (chain_key, marked)
);
create index if not exists bowline_sent_mark_marked on bowline_sent_mark (marked);

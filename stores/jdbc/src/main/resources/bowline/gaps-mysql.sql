-- The part of schema-mysql.sql for the gap store and the sent log.
-- Each statement may be run again.

create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
) character set utf8mb4;

create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state mediumblob not null,
  saved_at datetime(6) not null,
  primary key (lane_key, chain_key)
) character set utf8mb4;

create table if not exists bowline_sent_chain (
  chain_key binary(16) not null,
  topic_key binary(16) not null,
  topic varchar(255) not null,
  lane integer not null,
  source blob not null,
  epoch bigint not null,
  primary key (chain_key),
  index bowline_sent_chain_topic (topic_key)
) character set utf8mb4;

create table if not exists bowline_sent_mark (
  chain_key binary(16) not null,
  marked bigint not null,
  last_number bigint not null,
  primary key (chain_key, marked),
  index bowline_sent_mark_marked (marked)
) character set utf8mb4;

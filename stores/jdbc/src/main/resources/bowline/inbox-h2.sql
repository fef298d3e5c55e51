-- The part of schema-h2.sql for the inbox.
-- Each statement may be run again.

create table if not exists bowline_inbox (
  message_key binary(16) not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  done_at bigint not null,
  primary key (message_key)
);
create index if not exists bowline_inbox_old on bowline_inbox (group_key, done_at);

-- The gap store of the inbox.
create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
);

-- Also records on which broker each topic is.
create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state binary large object not null,
  saved_at timestamp(6) with time zone not null,
  primary key (lane_key, chain_key)
);

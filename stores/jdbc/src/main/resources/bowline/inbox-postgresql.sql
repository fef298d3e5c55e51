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

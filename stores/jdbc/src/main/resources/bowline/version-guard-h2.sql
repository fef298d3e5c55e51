-- The part of schema-h2.sql for the version guard.
-- Each statement may be run again.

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

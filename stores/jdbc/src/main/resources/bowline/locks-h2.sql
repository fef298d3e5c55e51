-- The part of schema-h2.sql for locks and fences.
-- Each statement may be run again.

create table if not exists bowline_lock (
  lock_key binary(16) not null,
  name varchar(255) not null,
  owner varchar(64) not null,
  token bigint not null,
  free_at bigint not null,
  primary key (lock_key)
);
create index if not exists bowline_lock_free on bowline_lock (free_at);

create table if not exists bowline_fence (
  fence_key binary(16) not null,
  name varchar(255) not null,
  token bigint not null,
  touched_at timestamp(6) with time zone not null,
  primary key (fence_key)
);
create index if not exists bowline_fence_touched on bowline_fence (touched_at);

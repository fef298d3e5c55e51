-- The part of schema-postgresql.sql for locks and fences.
-- Each statement may be run again.

create table if not exists bowline_lock (
  lock_key bytea not null,
  name varchar(255) not null,
  owner varchar(64) not null,
  token bigint not null,
  free_at bigint not null,
  primary key (lock_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_lock_free'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_lock_free on bowline_lock (free_at); end if; end';

create table if not exists bowline_fence (
  fence_key bytea not null,
  name varchar(255) not null,
  token bigint not null,
  touched_at timestamp with time zone not null,
  primary key (fence_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_fence_touched'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_fence_touched on bowline_fence (touched_at); end if; end';

-- The part of schema-mysql.sql for locks and fences.
-- Each statement may be run again.

create table if not exists bowline_lock (
  lock_key binary(16) not null,
  name varchar(255) not null,
  owner varchar(64) character set ascii collate ascii_bin not null,
  token bigint not null,
  free_at bigint not null,
  primary key (lock_key),
  index bowline_lock_free (free_at)
) character set utf8mb4;

create table if not exists bowline_fence (
  fence_key binary(16) not null,
  name varchar(255) not null,
  token bigint not null,
  touched_at datetime(6) not null,
  primary key (fence_key),
  index bowline_fence_touched (touched_at)
) character set utf8mb4;

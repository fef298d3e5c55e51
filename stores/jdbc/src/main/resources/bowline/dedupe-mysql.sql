-- The part of schema-mysql.sql for the dedupe store.
-- Each statement may be run again.

create table if not exists bowline_dedupe (
  message_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  token varchar(64) character set ascii collate ascii_bin not null,
  done smallint not null,
  until_at bigint not null,
  primary key (message_key),
  index bowline_dedupe_until (until_at)
) character set utf8mb4;

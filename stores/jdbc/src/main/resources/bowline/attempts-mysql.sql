-- The part of schema-mysql.sql for the attempt store.
-- Each statement may be run again.

create table if not exists bowline_attempt (
  message_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  attempts integer not null,
  touched_at datetime(6) not null,
  primary key (message_key),
  index bowline_attempt_touched (touched_at)
) character set utf8mb4;

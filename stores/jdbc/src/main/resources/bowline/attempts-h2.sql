-- The part of schema-h2.sql for the attempt store.
-- Each statement may be run again.

create table if not exists bowline_attempt (
  message_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  attempts integer not null,
  touched_at timestamp(6) with time zone not null,
  primary key (message_key)
);
create index if not exists bowline_attempt_touched on bowline_attempt (touched_at);

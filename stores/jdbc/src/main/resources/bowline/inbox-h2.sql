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

-- The part of schema-postgresql.sql for the attempt store.
-- Each statement may be run again.

create table if not exists bowline_attempt (
  message_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  attempts integer not null,
  touched_at timestamp with time zone not null,
  primary key (message_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_attempt_touched'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_attempt_touched on bowline_attempt (touched_at); end if; end';

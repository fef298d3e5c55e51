-- The part of schema-postgresql.sql for the dedupe store.
-- Each statement may be run again.

create table if not exists bowline_dedupe (
  message_key bytea not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  token varchar(64) not null,
  done smallint not null,
  until_at bigint not null,
  primary key (message_key)
);
do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_dedupe_until'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_dedupe_until on bowline_dedupe (until_at); end if; end';

-- Bowline's table for finding the sent messages of a gap in PostgreSQL. Each statement may be run again.
-- chain_key is the beginning of the SHA-256 of outbox, topic, lane, source and epoch.
-- recorded is in milliseconds since 1970, by the database's clock.
create table if not exists bowline_outbox_number (
  chain_key bytea not null,
  lane_number bigint not null,
  outbox varchar(64) not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number)
);

do 'begin if to_regclass(quote_ident(current_schema()) || ''.bowline_outbox_number_old'') is null then
  set local lock_timeout = 1000; create index if not exists bowline_outbox_number_old on bowline_outbox_number (outbox, recorded); end if; end';

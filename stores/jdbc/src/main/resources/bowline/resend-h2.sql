-- Bowline's table for finding the sent messages of a gap in H2. Each statement may be run again.
-- chain_key is the beginning of the SHA-256 of outbox, topic, lane, source and epoch.
-- recorded is in milliseconds since 1970, by the database's clock.
create table if not exists bowline_outbox_number (
  chain_key binary(16) not null,
  lane_number bigint not null,
  outbox varchar(64) not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number)
);

create index if not exists bowline_outbox_number_old on bowline_outbox_number (outbox, recorded);

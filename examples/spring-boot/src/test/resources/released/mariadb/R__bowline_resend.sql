-- Bowline's table for finding the sent messages of a gap in MariaDB and MySQL. Each statement may be run again.
-- chain_key is the beginning of the SHA-256 of outbox, topic, lane, source and epoch.
-- recorded is in milliseconds since 1970, by the database's clock.
create table if not exists bowline_outbox_number (
  chain_key binary(16) not null,
  lane_number bigint not null,
  outbox varchar(64) character set ascii collate ascii_bin not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number),
  index bowline_outbox_number_old (outbox, recorded)
) character set utf8mb4;

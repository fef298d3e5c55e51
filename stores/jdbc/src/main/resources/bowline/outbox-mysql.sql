-- The parts of schema-mysql.sql for the outbox and its relay.
-- Each statement may be run again.

create table if not exists bowline_key_sequence (
  sequence_key binary(16) not null,
  source varchar(255) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  drawn_at datetime(6) not null,
  primary key (sequence_key)
) character set utf8mb4;

create table if not exists bowline_outbox (
  id bigint not null auto_increment,
  outbox varchar(64) character set ascii collate ascii_bin not null,
  lane integer not null,
  line_key binary(16) not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message longblob not null,
  appended_at bigint not null,
  primary key (id),
  index bowline_outbox_next (outbox, lane, id)
) character set utf8mb4;

create table if not exists bowline_outbox_lane (
  outbox varchar(64) character set ascii collate ascii_bin not null,
  lane integer not null,
  owner varchar(64) character set ascii collate ascii_bin not null,
  epoch bigint not null,
  free_at bigint not null,
  primary key (outbox, lane)
) character set utf8mb4;

create table if not exists bowline_outbox_relay (
  outbox varchar(64) character set ascii collate ascii_bin not null,
  relay varchar(64) character set ascii collate ascii_bin not null,
  alive_until bigint not null,
  primary key (outbox, relay)
) character set utf8mb4;

create table if not exists bowline_outbox_parked (
  outbox varchar(64) character set ascii collate ascii_bin not null,
  line_key binary(16) not null,
  lane integer not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  reason varchar(1000) not null,
  parked_at bigint not null,
  primary key (outbox, line_key)
) character set utf8mb4;

create table if not exists bowline_outbox_sent (
  id bigint not null auto_increment,
  outbox varchar(64) character set ascii collate ascii_bin not null,
  lane integer not null,
  line_key binary(16) not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message longblob not null,
  appended_at bigint not null,
  sent_at bigint not null,
  primary key (id),
  index bowline_outbox_sent_key (outbox, line_key, key_number),
  index bowline_outbox_sent_message (outbox, message_id),
  index bowline_outbox_sent_old (outbox, sent_at)
) character set utf8mb4;

-- Also records on which broker each topic is.
create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state mediumblob not null,
  saved_at datetime(6) not null,
  primary key (lane_key, chain_key)
) character set utf8mb4;

create table if not exists bowline_outbox_number (
  chain_key binary(16) not null,
  lane_number bigint not null,
  outbox varchar(64) character set ascii collate ascii_bin not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number),
  index bowline_outbox_number_old (outbox, recorded)
) character set utf8mb4;

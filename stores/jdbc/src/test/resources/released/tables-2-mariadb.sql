create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
) character set utf8mb4;
create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state mediumblob not null,
  saved_at datetime(6) not null,
  primary key (lane_key, chain_key)
) character set utf8mb4;
create table if not exists bowline_worker_lease (
  name varchar(64) character set ascii collate ascii_bin not null,
  worker integer not null,
  owner varchar(64) character set ascii collate ascii_bin not null,
  free_at bigint not null,
  used_up_to bigint not null,
  primary key (name, worker)
) character set utf8mb4;
create table if not exists bowline_id_counter (
  name varchar(64) character set ascii collate ascii_bin not null,
  last_number bigint not null,
  primary key (name)
) character set utf8mb4;
create table if not exists bowline_id_high (
  high bigint not null auto_increment,
  made_at timestamp not null,
  primary key (high)
) character set utf8mb4;
create table if not exists bowline_key_sequence (
  sequence_key binary(16) not null,
  source varchar(255) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  drawn_at datetime(6) not null,
  primary key (sequence_key)
) character set utf8mb4;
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
create table if not exists bowline_inbox (
  message_key binary(16) not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  done_at bigint not null,
  primary key (message_key),
  index bowline_inbox_old (group_key, done_at)
) character set utf8mb4;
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
create table if not exists bowline_lock (
  lock_key binary(16) not null,
  name varchar(255) not null,
  owner varchar(64) character set ascii collate ascii_bin not null,
  token bigint not null,
  free_at bigint not null,
  primary key (lock_key),
  index bowline_lock_free (free_at)
) character set utf8mb4;
create table if not exists bowline_fence (
  fence_key binary(16) not null,
  name varchar(255) not null,
  token bigint not null,
  touched_at datetime(6) not null,
  primary key (fence_key),
  index bowline_fence_touched (touched_at)
) character set utf8mb4;
create table if not exists bowline_sent_chain (
  chain_key binary(16) not null,
  topic_key binary(16) not null,
  topic varchar(255) not null,
  lane integer not null,
  source blob not null,
  epoch bigint not null,
  primary key (chain_key),
  index bowline_sent_chain_topic (topic_key)
) character set utf8mb4;
create table if not exists bowline_sent_mark (
  chain_key binary(16) not null,
  marked bigint not null,
  last_number bigint not null,
  primary key (chain_key, marked),
  index bowline_sent_mark_marked (marked)
) character set utf8mb4;
create table if not exists bowline_version (
  version_key binary(16) not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  source varchar(255) not null,
  epoch bigint not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  skipped varchar(1300) character set ascii collate ascii_bin not null,
  waits_first bigint not null,
  waits_last bigint not null,
  waits_since bigint not null,
  touched_at bigint not null,
  primary key (version_key),
  index bowline_version_waits (group_key, waits_since)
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
insert into bowline_gap_lane (lane_key, topic, group_name, lane, claim) values (x'774581b73d222f65d50358a2e2ebe61d', 'beans.deduct', 'bean-service', 3, 1);
insert into bowline_gap_chain (lane_key, chain_key, source, epoch, state, saved_at) values (x'774581b73d222f65d50358a2e2ebe61d', x'1e739bfaf1474ec68f73694983f1a619', 'trade-ä', 7, x'01010a0874726164652dc3a407020403ac0200030b058080808080808080800104050400c4010a05021409060fb1020180d095ffbc310301016b050107021101080109', '2026-12-18 00:00:00');
insert into bowline_gap_chain (lane_key, chain_key, source, epoch, state, saved_at) values (x'774581b73d222f65d50358a2e2ebe61d', x'ebc29c61599142478315bd25f6877734', 'shop', 7, x'0101060473686f7007020401ff1f01', '2026-12-18 00:00:00');
insert into bowline_worker_lease (name, worker, owner, free_at, used_up_to) values ('orders', -1, '', 0, 0);
insert into bowline_worker_lease (name, worker, owner, free_at, used_up_to) values ('orders', 0, 'owner-of-the-released-version/3153600000000', 4951152000000, 6000);
insert into bowline_worker_lease (name, worker, owner, free_at, used_up_to) values ('orders', 1, '/0', 1797552000000, 6000);
insert into bowline_id_counter (name, last_number) values ('orders', 150);
insert into bowline_id_high (high, made_at) values (1, '2026-12-18 00:00:00');
insert into bowline_key_sequence (sequence_key, source, topic, key_name, last_number, drawn_at) values (x'00637c47ab8a3794adf2c52950281411', 'shop', 'beans.deduct', 'user-2', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (sequence_key, source, topic, key_name, last_number, drawn_at) values (x'57c92e7636038829e7da73360a7745ee', 'shop', 'beans.deduct', 'user-5', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (sequence_key, source, topic, key_name, last_number, drawn_at) values (x'6a056270344e2b15a8d117822da1e50c', 'shop', 'beans.deduct', 'user-1', 4, '2026-12-18 00:00:00');
insert into bowline_key_sequence (sequence_key, source, topic, key_name, last_number, drawn_at) values (x'8518ad99c0c0384efff76122ae69531e', 'shop', 'beans.deduct', 'key-ä', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (message_key, topic, group_name, message_id, attempts, touched_at) values (x'041ce156dc3d0f7794cc0dbb9db2c436', 'beans.deduct', 'bean-service', 'once', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (message_key, topic, group_name, message_id, attempts, touched_at) values (x'1973876a571445a20b626197ba583d54', 'beans.deduct', 'bean-service', 'thrice', 3, '2026-12-18 00:00:00');
insert into bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at) values (x'a82ace15d4d672c71cf856993d4b8a9a', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', 'm1', 1797552000000);
insert into bowline_dedupe (message_key, topic, group_name, message_id, token, done, until_at) values (x'49ce6495a7788bd6a1c1d1ab14dffd88', 'beans.deduct', 'bean-service', 'at-work', '00000000-0000-4000-8000-000000000000/3153600000000', 0, 4951152000000);
insert into bowline_dedupe (message_key, topic, group_name, message_id, token, done, until_at) values (x'75a6abbdfed96759e4d22dae80482903', 'beans.deduct', 'bean-service', 'done', '00000000-0000-4000-8000-000000000000/3153600000000', 1, 1797552000000);
insert into bowline_dedupe (message_key, topic, group_name, message_id, token, done, until_at) values (x'bf8d97ea62170aafbe00d36e2283d8a3', 'beans.deduct', 'bean-service', 'abandoned', '00000000-0000-4000-8000-000000000000/1', 0, 1797552000000);
insert into bowline_lock (lock_key, name, owner, token, free_at) values (x'348d094e8d5ac8957495be570b5f732a', 'beans: free', 'owner-of-the-released-version/0', 1797552000000000, 1797552000000);
insert into bowline_lock (lock_key, name, owner, token, free_at) values (x'97efdb988420120cddb2cb9cf6b15f3a', 'beans: held', 'owner-of-the-released-version/3153600000000', 1797552000000000, 4951152000000);
insert into bowline_fence (fence_key, name, token, touched_at) values (x'69a799ea976ddfc661ef08b6ee4e82db', 'beans: user-1', 17, '2026-12-18 00:00:00');
insert into bowline_sent_chain (chain_key, topic_key, topic, lane, source, epoch) values (x'3bc62cf94b3214c58647c97fe88e4e5d', x'46758677ac20682994404540e50679f0', 'beans.deduct', 3, x'73686f70', 7);
insert into bowline_sent_mark (chain_key, marked, last_number) values (x'3bc62cf94b3214c58647c97fe88e4e5d', 1796112000000001, 40);
insert into bowline_sent_mark (chain_key, marked, last_number) values (x'3bc62cf94b3214c58647c97fe88e4e5d', 1796115600000000, 90);
insert into bowline_version (version_key, group_key, topic, group_name, source, epoch, key_name, last_number, skipped, waits_first, waits_last, waits_since, touched_at) values (x'23bd29b91cdd25962824bd55967c85f2', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', 'shop', 7, 'user-1', 4, '3-3', 6, 7, 1797552000000, 1797552000000);
insert into bowline_version (version_key, group_key, topic, group_name, source, epoch, key_name, last_number, skipped, waits_first, waits_last, waits_since, touched_at) values (x'eb3ceed120cbf48b657da312a515bcf1', x'1f9956bab5005b714cab83597123a9c7', 'beans.deduct', 'outbox-reader', 'shop', 7, 'user-1', 1, '', 0, 0, 0, 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (4, 'trades', -1, x'2fbc51b7c79519526872f9fefc237346', 1, 'beans.deduct', 'user-2', 'refused', x'010000000c6265616e732e64656475637400000007726566757365640100000006757365722d32000000000000000772656675736564', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (5, 'trades', -1, x'2fbc51b7c79519526872f9fefc237346', 2, 'beans.deduct', 'user-2', 'behind-refused', x'010000000c6265616e732e6465647563740000000e626568696e642d726566757365640100000006757365722d32000000000000000e626568696e642d72656675736564', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (7, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 3, 'beans.deduct', 'user-1', 'pending-3', x'010000000c6265616e732e6465647563740000000970656e64696e672d330100000006757365722d31000000000000000970656e64696e672d33', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (8, 'trades', 0, x'2fbc51b7c79519526872f9fefc237346', 3, 'beans.deduct', 'user-2', 'after-parking', x'010000000c6265616e732e6465647563740000000d61667465722d7061726b696e670100000006757365722d32000000000000000d61667465722d7061726b696e67', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (10, 'trades', 9, x'589f301fff1c7b3377aba5e2d3e5e65d', 1, 'beans.deduct', 'key-ä', 'whole', x'010000000c6265616e732e6465647563740000000577686f6c6501000000066b65792dc3a4000000020000000674656e616e7400000004c3a4206200000005656d707479000000000000000300ff7f', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (11, 'trades', 10, x'f23ff62cf93794edb4d85c677aa8b1bd', 0, 'beans.deduct', '', 'keyless', x'010000000c6265616e732e646564756374000000076b65796c657373000000000000000000000000076b65796c657373', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (13, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 4, 'beans.deduct', 'user-1', 'pending-4', x'010000000c6265616e732e6465647563740000000970656e64696e672d340100000006757365722d31000000000000000970656e64696e672d34', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (14, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', -2, 'beans.deduct', 'user-1', 'sent-2', x'010000000c6265616e732e6465647563740000000673656e742d320100000006757365722d31000000000000000673656e742d32', 1797552000000);
insert into bowline_outbox (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at) values (15, 'leased', 12, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'without-number', x'010000000c6265616e732e6465647563740000000e776974686f75742d6e756d6265720100000006757365722d31000000000000000e776974686f75742d6e756d626572', 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 0, 'relay-of-the-released-version', 1, 4951152000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 1, 'relay-of-the-released-version', 1, 4951152000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 2, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 3, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 4, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 5, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 6, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 7, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 8, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 9, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 10, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 11, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 12, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 13, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 14, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 15, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 16, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 17, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 18, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 19, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 20, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 21, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 22, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 23, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 24, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 25, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 26, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 27, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 28, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 29, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 30, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('leased', 31, '', 0, 0);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 0, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 1, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 2, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 3, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 4, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 5, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 6, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 7, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 8, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 9, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 10, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 11, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 12, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 13, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 14, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 15, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 16, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 17, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 18, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 19, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 20, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 21, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 22, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 23, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 24, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 25, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 26, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 27, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 28, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 29, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 30, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at) values ('trades', 31, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_relay (outbox, relay, alive_until) values ('leased', 'relay-of-the-released-version', 4951152000000);
insert into bowline_outbox_relay (outbox, relay, alive_until) values ('trades', 'relay-of-the-released-version', 1797552000000);
insert into bowline_outbox_parked (outbox, line_key, lane, topic, key_name, message_id, reason, parked_at) values ('leased', x'2d57431b626311fad3f3432eeeedfd8a', 27, 'beans.deduct', 'user-3', '', 'by a person', 1797552000000);
insert into bowline_outbox_parked (outbox, line_key, lane, topic, key_name, message_id, reason, parked_at) values ('trades', x'2fbc51b7c79519526872f9fefc237346', 0, 'beans.deduct', 'user-2', 'refused', 'too large for the broker', 1797552000000);
insert into bowline_outbox_sent (id, outbox, lane, line_key, key_number, topic, key_name, message_id, message, appended_at, sent_at) values (1, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 1, 'beans.deduct', 'user-1', 'sent-1', x'010000000c6265616e732e6465647563740000000673656e742d310100000006757365722d31000000000000000673656e742d31', 1797552000000, 1797552000000);

create table if not exists bowline_gap_lane (
  lane_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  lane integer not null,
  claim bigint not null,
  primary key (lane_key)
);
create table if not exists bowline_gap_chain (
  lane_key binary(16) not null,
  chain_key binary(16) not null,
  source varchar(255) not null,
  epoch bigint not null,
  state blob not null,
  saved_at timestamp(6) with time zone not null,
  primary key (lane_key, chain_key)
);
create table if not exists bowline_worker_lease (
  name varchar(64) not null,
  worker integer not null,
  owner varchar(64) not null,
  free_at bigint not null,
  used_up_to bigint not null,
  primary key (name, worker)
);
create table if not exists bowline_id_counter (
  name varchar(64) not null,
  last_number bigint not null,
  primary key (name)
);
create table if not exists bowline_id_high (
  high bigint not null generated always as identity,
  made_at timestamp not null,
  primary key (high)
);
create table if not exists bowline_key_sequence (
  sequence_key binary(16) not null,
  source varchar(255) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  drawn_at timestamp(6) with time zone not null,
  primary key (sequence_key)
);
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
create table if not exists bowline_dedupe (
  message_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  message_id varchar(255) not null,
  token varchar(64) not null,
  done smallint not null,
  until_at bigint not null,
  primary key (message_key)
);
create index if not exists bowline_dedupe_until on bowline_dedupe (until_at);
create table if not exists bowline_lock (
  lock_key binary(16) not null,
  name varchar(255) not null,
  owner varchar(64) not null,
  token bigint not null,
  free_at bigint not null,
  primary key (lock_key)
);
create index if not exists bowline_lock_free on bowline_lock (free_at);
create table if not exists bowline_fence (
  fence_key binary(16) not null,
  name varchar(255) not null,
  token bigint not null,
  touched_at timestamp(6) with time zone not null,
  primary key (fence_key)
);
create index if not exists bowline_fence_touched on bowline_fence (touched_at);
create table if not exists bowline_sent_chain (
  chain_key binary(16) not null,
  topic_key binary(16) not null,
  topic varchar(255) not null,
  lane integer not null,
  source blob not null,
  epoch bigint not null,
  primary key (chain_key)
);
create index if not exists bowline_sent_chain_topic on bowline_sent_chain (topic_key);
create table if not exists bowline_sent_mark (
  chain_key binary(16) not null,
  marked bigint not null,
  last_number bigint not null,
  primary key (chain_key, marked)
);
create index if not exists bowline_sent_mark_marked on bowline_sent_mark (marked);
create table if not exists bowline_version (
  version_key binary(16) not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  source varchar(255) not null,
  epoch bigint not null,
  key_name varchar(255) not null,
  last_number bigint not null,
  skipped varchar(1300) not null,
  waits_first bigint not null,
  waits_last bigint not null,
  waits_since bigint not null,
  touched_at bigint not null,
  primary key (version_key)
);
create index if not exists bowline_version_waits on bowline_version (group_key, waits_since);
create table if not exists bowline_outbox (
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key binary(16) not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message blob not null,
  appended_at bigint not null,
  primary key (id)
);
create index if not exists bowline_outbox_next on bowline_outbox (outbox, lane, id);
create table if not exists bowline_outbox_lane (
  outbox varchar(64) not null,
  lane integer not null,
  owner varchar(64) not null,
  epoch bigint not null,
  free_at bigint not null,
  primary key (outbox, lane)
);
create table if not exists bowline_outbox_relay (
  outbox varchar(64) not null,
  relay varchar(64) not null,
  alive_until bigint not null,
  primary key (outbox, relay)
);
create table if not exists bowline_outbox_parked (
  outbox varchar(64) not null,
  line_key binary(16) not null,
  lane integer not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  reason varchar(1000) not null,
  parked_at bigint not null,
  primary key (outbox, line_key)
);
create table if not exists bowline_outbox_sent (
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key binary(16) not null,
  key_number bigint not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message blob not null,
  appended_at bigint not null,
  sent_at bigint not null,
  primary key (id)
);
create index if not exists bowline_outbox_sent_key on bowline_outbox_sent (outbox, line_key, key_number);
create index if not exists bowline_outbox_sent_message on bowline_outbox_sent (outbox, message_id);
create index if not exists bowline_outbox_sent_old on bowline_outbox_sent (outbox, sent_at);
insert into bowline_gap_lane (LANE_KEY, TOPIC, GROUP_NAME, LANE, CLAIM) values (x'774581b73d222f65d50358a2e2ebe61d', 'beans.deduct', 'bean-service', 3, 1);
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'774581b73d222f65d50358a2e2ebe61d', x'1e739bfaf1474ec68f73694983f1a619', 'trade-ä', 7, x'01010a0874726164652dc3a407020403ac0200030b058080808080808080800104050400c4010a05021409060fb1020180d095ffbc310301016b050107021101080109', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'774581b73d222f65d50358a2e2ebe61d', x'ebc29c61599142478315bd25f6877734', 'shop', 7, x'0101060473686f7007020401ff1f01', '2026-12-18 00:00:00');
insert into bowline_worker_lease (NAME, WORKER, OWNER, FREE_AT, USED_UP_TO) values ('orders', -1, '', 0, 0);
insert into bowline_worker_lease (NAME, WORKER, OWNER, FREE_AT, USED_UP_TO) values ('orders', 0, 'owner-of-the-released-version/3153600000000', 4951152000000, 6000);
insert into bowline_worker_lease (NAME, WORKER, OWNER, FREE_AT, USED_UP_TO) values ('orders', 1, '/0', 1797552000000, 6000);
insert into bowline_id_counter (NAME, LAST_NUMBER) values ('orders', 150);
insert into bowline_id_high (HIGH, MADE_AT) overriding system value values (1, '2026-12-18 00:00:00');
alter table bowline_id_high alter column HIGH restart with 2;
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'00637c47ab8a3794adf2c52950281411', 'shop', 'beans.deduct', 'user-2', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'57c92e7636038829e7da73360a7745ee', 'shop', 'beans.deduct', 'user-5', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'6a056270344e2b15a8d117822da1e50c', 'shop', 'beans.deduct', 'user-1', 4, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'8518ad99c0c0384efff76122ae69531e', 'shop', 'beans.deduct', 'key-ä', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, ATTEMPTS, TOUCHED_AT) values (x'041ce156dc3d0f7794cc0dbb9db2c436', 'beans.deduct', 'bean-service', 'once', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, ATTEMPTS, TOUCHED_AT) values (x'1973876a571445a20b626197ba583d54', 'beans.deduct', 'bean-service', 'thrice', 3, '2026-12-18 00:00:00');
insert into bowline_inbox (MESSAGE_KEY, GROUP_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, DONE_AT) values (x'a82ace15d4d672c71cf856993d4b8a9a', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', 'm1', 1797552000000);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'49ce6495a7788bd6a1c1d1ab14dffd88', 'beans.deduct', 'bean-service', 'at-work', '00000000-0000-4000-8000-000000000000/3153600000000', 0, 4951152000000);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'75a6abbdfed96759e4d22dae80482903', 'beans.deduct', 'bean-service', 'done', '00000000-0000-4000-8000-000000000000/3153600000000', 1, 1797552000000);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'bf8d97ea62170aafbe00d36e2283d8a3', 'beans.deduct', 'bean-service', 'abandoned', '00000000-0000-4000-8000-000000000000/1', 0, 1797552000000);
insert into bowline_lock (LOCK_KEY, NAME, OWNER, TOKEN, FREE_AT) values (x'348d094e8d5ac8957495be570b5f732a', 'beans: free', 'owner-of-the-released-version/0', 1797552000000000, 1797552000000);
insert into bowline_lock (LOCK_KEY, NAME, OWNER, TOKEN, FREE_AT) values (x'97efdb988420120cddb2cb9cf6b15f3a', 'beans: held', 'owner-of-the-released-version/3153600000000', 1797552000000000, 4951152000000);
insert into bowline_fence (FENCE_KEY, NAME, TOKEN, TOUCHED_AT) values (x'69a799ea976ddfc661ef08b6ee4e82db', 'beans: user-1', 17, '2026-12-18 00:00:00');
insert into bowline_sent_chain (CHAIN_KEY, TOPIC_KEY, TOPIC, LANE, SOURCE, EPOCH) values (x'3bc62cf94b3214c58647c97fe88e4e5d', x'46758677ac20682994404540e50679f0', 'beans.deduct', 3, x'73686f70', 7);
insert into bowline_sent_mark (CHAIN_KEY, MARKED, LAST_NUMBER) values (x'3bc62cf94b3214c58647c97fe88e4e5d', 1796112000000001, 40);
insert into bowline_sent_mark (CHAIN_KEY, MARKED, LAST_NUMBER) values (x'3bc62cf94b3214c58647c97fe88e4e5d', 1796115600000000, 90);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'23bd29b91cdd25962824bd55967c85f2', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', 'shop', 7, 'user-1', 4, '3-3', 6, 7, 1797552000000, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'eb3ceed120cbf48b657da312a515bcf1', x'1f9956bab5005b714cab83597123a9c7', 'beans.deduct', 'outbox-reader', 'shop', 7, 'user-1', 1, '', 0, 0, 0, 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (3, 'trades', -1, x'2fbc51b7c79519526872f9fefc237346', 1, 'beans.deduct', 'user-2', 'refused', x'010000000c6265616e732e64656475637400000007726566757365640100000006757365722d32000000000000000772656675736564', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (4, 'trades', -1, x'2fbc51b7c79519526872f9fefc237346', 2, 'beans.deduct', 'user-2', 'behind-refused', x'010000000c6265616e732e6465647563740000000e626568696e642d726566757365640100000006757365722d32000000000000000e626568696e642d72656675736564', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (5, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 3, 'beans.deduct', 'user-1', 'pending-3', x'010000000c6265616e732e6465647563740000000970656e64696e672d330100000006757365722d31000000000000000970656e64696e672d33', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (6, 'trades', 0, x'2fbc51b7c79519526872f9fefc237346', 3, 'beans.deduct', 'user-2', 'after-parking', x'010000000c6265616e732e6465647563740000000d61667465722d7061726b696e670100000006757365722d32000000000000000d61667465722d7061726b696e67', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (7, 'trades', 9, x'589f301fff1c7b3377aba5e2d3e5e65d', 1, 'beans.deduct', 'key-ä', 'whole', x'010000000c6265616e732e6465647563740000000577686f6c6501000000066b65792dc3a4000000020000000674656e616e7400000004c3a4206200000005656d707479000000000000000300ff7f', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (8, 'trades', 10, x'f23ff62cf93794edb4d85c677aa8b1bd', 0, 'beans.deduct', '', 'keyless', x'010000000c6265616e732e646564756374000000076b65796c657373000000000000000000000000076b65796c657373', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (9, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 4, 'beans.deduct', 'user-1', 'pending-4', x'010000000c6265616e732e6465647563740000000970656e64696e672d340100000006757365722d31000000000000000970656e64696e672d34', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (10, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', -2, 'beans.deduct', 'user-1', 'sent-2', x'010000000c6265616e732e6465647563740000000673656e742d320100000006757365722d31000000000000000673656e742d32', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (11, 'leased', 12, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'without-number', x'010000000c6265616e732e6465647563740000000e776974686f75742d6e756d6265720100000006757365722d31000000000000000e776974686f75742d6e756d626572', 1797552000000);
alter table bowline_outbox alter column ID restart with 12;
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 0, 'relay-of-the-released-version', 1, 4951152000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 1, 'relay-of-the-released-version', 1, 4951152000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 2, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 3, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 4, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 5, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 6, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 7, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 8, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 9, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 10, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 11, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 12, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 13, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 14, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 15, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 16, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 17, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 18, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 19, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 20, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 21, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 22, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 23, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 24, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 25, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 26, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 27, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 28, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 29, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 30, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('leased', 31, '', 0, 0);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 0, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 1, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 2, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 3, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 4, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 5, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 6, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 7, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 8, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 9, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 10, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 11, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 12, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 13, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 14, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 15, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 16, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 17, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 18, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 19, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 20, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 21, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 22, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 23, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 24, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 25, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 26, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 27, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 28, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 29, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 30, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('trades', 31, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_relay (OUTBOX, RELAY, ALIVE_UNTIL) values ('leased', 'relay-of-the-released-version', 4951152000000);
insert into bowline_outbox_relay (OUTBOX, RELAY, ALIVE_UNTIL) values ('trades', 'relay-of-the-released-version', 1797552000000);
insert into bowline_outbox_parked (OUTBOX, LINE_KEY, LANE, TOPIC, KEY_NAME, MESSAGE_ID, REASON, PARKED_AT) values ('leased', x'2d57431b626311fad3f3432eeeedfd8a', 27, 'beans.deduct', 'user-3', '', 'by a person', 1797552000000);
insert into bowline_outbox_parked (OUTBOX, LINE_KEY, LANE, TOPIC, KEY_NAME, MESSAGE_ID, REASON, PARKED_AT) values ('trades', x'2fbc51b7c79519526872f9fefc237346', 0, 'beans.deduct', 'user-2', 'refused', 'too large for the broker', 1797552000000);
insert into bowline_outbox_sent (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT, SENT_AT) overriding system value values (1, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 1, 'beans.deduct', 'user-1', 'sent-1', x'010000000c6265616e732e6465647563740000000673656e742d310100000006757365722d31000000000000000673656e742d31', 1797552000000, 1797552000000);
alter table bowline_outbox_sent alter column ID restart with 2;

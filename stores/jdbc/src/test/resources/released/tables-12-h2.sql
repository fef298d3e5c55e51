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
  state binary large object not null,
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
  source varchar(255),
  appended_at bigint,
  written_by bigint,
  primary key (message_key)
);
create index if not exists bowline_inbox_old on bowline_inbox (group_key, done_at);
execute immediate (select case when count(*) = 0 then
    'alter table bowline_inbox add column (source varchar(255), appended_at bigint, written_by bigint)' else 'set @bowline_alter 0' end
  from information_schema.columns where table_schema = current_schema and lower(table_name) = 'bowline_inbox' and lower(column_name) = 'written_by');
create table if not exists bowline_inbox_group (
  reader_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  inbox_name varchar(255) not null,
  dead_letter_topic varchar(255) not null,
  complete_since bigint not null,
  check_due_at bigint,
  checked_at bigint,
  missing bigint,
  primary key (reader_key)
);
create table if not exists bowline_inbox_checked (
  reader_key binary(16) not null,
  sender_key binary(16) not null,
  sender varchar(255) not null,
  checked_until bigint not null,
  primary key (reader_key, sender_key)
);
create table if not exists bowline_inbox_unsettled (
  reader_key binary(16) not null,
  id_key binary(16) not null,
  message_id varchar(255) not null,
  verdict varchar(32) not null,
  primary key (reader_key, id_key)
);
create table if not exists bowline_inbox_letter (
  letter_key binary(16) not null,
  owner_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  inbox_id varbinary not null,
  message_id varchar(255) not null,
  key_name varchar(255) not null,
  letter_topic varchar(255) not null,
  state varchar(16) not null,
  source varchar(255) not null,
  appended_at bigint not null,
  message binary large object,
  recorded_at bigint not null,
  changed_at bigint not null,
  handled_at bigint,
  primary key (letter_key)
);
create index if not exists bowline_inbox_letter_old on bowline_inbox_letter (owner_key, recorded_at, letter_key);
create table if not exists bowline_inbox_filtered (
  row_key binary(16) not null,
  chain_key binary(16) not null,
  first_number bigint not null,
  group_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  numbers varbinary(1024) not null,
  recorded bigint not null,
  primary key (row_key)
);
create index if not exists bowline_inbox_filtered_chain on bowline_inbox_filtered (chain_key, first_number);
create index if not exists bowline_inbox_filtered_old on bowline_inbox_filtered (group_key, recorded);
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
  source binary large object not null,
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
  message binary large object not null,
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
  message binary large object not null,
  appended_at bigint not null,
  sent_at bigint not null,
  primary key (id)
);
create index if not exists bowline_outbox_sent_key on bowline_outbox_sent (outbox, line_key, key_number);
create index if not exists bowline_outbox_sent_message on bowline_outbox_sent (outbox, message_id);
create index if not exists bowline_outbox_sent_old on bowline_outbox_sent (outbox, sent_at);
create table if not exists bowline_outbox_number (
  chain_key binary(16) not null,
  lane_number bigint not null,
  outbox varchar(64) not null,
  message_id varchar(255) not null,
  recorded bigint not null,
  primary key (chain_key, lane_number)
);
create index if not exists bowline_outbox_number_old on bowline_outbox_number (outbox, recorded);
create table if not exists bowline_retry_lane (
  group_key binary(16) not null,
  lane integer not null,
  topic_key binary(16) not null,
  topic varchar(255) not null,
  group_name varchar(255) not null,
  whole_group varbinary not null,
  claim bigint not null,
  version bigint not null,
  primary key (group_key, lane)
);
create table if not exists bowline_retry_key (
  queue_key binary(16) not null,
  group_key binary(16) not null,
  lane_key binary(16) not null,
  lane integer not null,
  key_name varchar(255),
  whole_key varbinary,
  entered bigint not null,
  messages bigint not null,
  first_row bigint not null,
  last_row bigint not null,
  first_stored_at bigint not null,
  due_at bigint,
  token bigint,
  whole_reason varbinary not null,
  primary key (queue_key)
);
create index if not exists bowline_retry_key_due on bowline_retry_key (group_key, due_at);
create index if not exists bowline_retry_key_entered on bowline_retry_key (lane_key, entered);
create table if not exists bowline_retry_message (
  queue_key binary(16) not null,
  row_id bigint not null,
  message_key binary(16) not null,
  message_size bigint not null,
  attempts integer not null,
  deferrals integer not null,
  skipped smallint not null,
  stored_at bigint not null,
  whole_id varbinary not null,
  envelope varbinary not null,
  body varbinary not null,
  edited_body varbinary,
  primary key (queue_key, row_id)
);
create index if not exists bowline_retry_message_id on bowline_retry_message (message_key);
create table if not exists bowline_outbox_scheduled (
  message_key binary(16) not null,
  id bigint not null generated always as identity,
  outbox varchar(64) not null,
  lane integer not null,
  line_key binary(16) not null,
  topic varchar(255) not null,
  key_name varchar(255) not null,
  message_id varchar(255) not null,
  message_size integer not null,
  message binary large object not null,
  due_at bigint not null,
  scheduled_at bigint not null,
  primary key (message_key)
);
create index if not exists bowline_outbox_scheduled_due on bowline_outbox_scheduled (outbox, due_at, id);
insert into bowline_gap_lane (LANE_KEY, TOPIC, GROUP_NAME, LANE, CLAIM) values (x'06f8abf3fedac65231a52519ae16da8c', 'beans.deduct', 'bowline-compared:comparing', 0, 3);
insert into bowline_gap_lane (LANE_KEY, TOPIC, GROUP_NAME, LANE, CLAIM) values (x'1ff8425d7b10b77d4c99e489e397208e', 'beans.deduct', 'bowline-open:bean-service', 3, 1);
insert into bowline_gap_lane (LANE_KEY, TOPIC, GROUP_NAME, LANE, CLAIM) values (x'6e59240a5ea71a64748a9d11d8681064', 'beans.deduct', 'bowline-confirmed:comparing', 3, 1);
insert into bowline_gap_lane (LANE_KEY, TOPIC, GROUP_NAME, LANE, CLAIM) values (x'774581b73d222f65d50358a2e2ebe61d', 'beans.deduct', 'bean-service', 3, 1);
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'06f8abf3fedac65231a52519ae16da8c', x'636372f219e7946fcd8a5cde9650b26d', 'shop', 1, x'0101060473686f7001020401a01f01', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'06f8abf3fedac65231a52519ae16da8c', x'6a744209528bc1f2ee04d27d98fe1eef', 'start', 0, x'0101070573746172740002068ce202e80701', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'06f8abf3fedac65231a52519ae16da8c', x'aa3d39294799a6c2e14fbdfbb48e461c', 'margin', 0, x'010108066d617267696e000203016401', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'06f8abf3fedac65231a52519ae16da8c', x'b78b62c2ee0fa3bdfd795fccf6306f45', 'break', 0, x'01010705627265616b00020401d00f01', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'1f8f473b0ae91f44b38fc3ba36f632d4', x'46758677ac20682994404540e50679f0', 'bowline-placement', -1, x'313b67726f75703d6265616e2d736572766963653b746f7069633d6265616e732e6465647563743b73746174653d4d4f56494e473b6c616e65733d343b6c6574746572733d646561643b6c6574746572733d736865643b73797374656d3d6b61666b613b686f73743d6f6e65253341393039323b686f73743d74776f253341303b6e616d6573706163653d3b69643d69642533422533443b6f746865722e73797374656d3d7261626269746d713b6f746865722e686f73743d7468726565253341303b6f746865722e6e616d6573706163653d25324673686f703b6f746865722e6e616d653d726162626974253430254333254134', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'1ff8425d7b10b77d4c99e489e397208e', x'1e739bfaf1474ec68f73694983f1a619', 'trade-ä', 7, x'01010a0874726164652dc3a407020403ac0200030b058080808080808080800104050400c4010a05021409060fb1020180d095ffbc310301016b050107021101080109', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'6e59240a5ea71a64748a9d11d8681064', x'ebc29c61599142478315bd25f6877734', 'shop', 7, x'0101060473686f700702030908010504010502000802b817', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'774581b73d222f65d50358a2e2ebe61d', x'1e739bfaf1474ec68f73694983f1a619', 'trade-ä', 7, x'01010a0874726164652dc3a407020403ac0200030b058080808080808080800104050400c4010a05021409060fb1020180d095ffbc310301016b050107021101080109', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'774581b73d222f65d50358a2e2ebe61d', x'ebc29c61599142478315bd25f6877734', 'shop', 7, x'0101060473686f7007020401ff1f01', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'c36e6930cc2b1fa517a4c43cb0ed39cb', x'46758677ac20682994404540e50679f0', 'bowline-placement', -1, x'313b6f7574626f783d706c616365643b746f7069633d6265616e732e6465647563743b73746174653d534554544c45443b6c616e65733d383b73797374656d3d7261626269746d713b686f73743d7468726565253341303b6e616d6573706163653d25324673686f703b6e616d653d7261626269742534302543332541343b6f746865722e73797374656d3d6b61666b613b6f746865722e686f73743d6f6e65253341393039323b6f746865722e686f73743d74776f253341303b6f746865722e6e616d6573706163653d3b6f746865722e69643d6964253342253344', '2026-12-18 00:00:00');
insert into bowline_gap_chain (LANE_KEY, CHAIN_KEY, SOURCE, EPOCH, STATE, SAVED_AT) values (x'c36e6930cc2b1fa517a4c43cb0ed39cb', x'594c1b0f32a405ad0f826e514d69a709', 'bowline-placement', -1, x'313b6f7574626f783d706c616365643b746f7069633d61756469743b73746174653d414e5957484552453b6c616e65733d313b73797374656d3d6b61666b613b686f73743d6f6e65253341393039323b686f73743d74776f253341303b6e616d6573706163653d3b69643d6964253342253344', '2026-12-18 00:00:00');
insert into bowline_worker_lease (NAME, WORKER, OWNER, FREE_AT, USED_UP_TO) values ('orders', -1, '', 0, 0);
insert into bowline_worker_lease (NAME, WORKER, OWNER, FREE_AT, USED_UP_TO) values ('orders', 0, 'owner-of-the-released-version/3153600000000', 4951152000000, 6000);
insert into bowline_worker_lease (NAME, WORKER, OWNER, FREE_AT, USED_UP_TO) values ('orders', 1, '/0', 1797552000000, 6000);
insert into bowline_id_counter (NAME, LAST_NUMBER) values ('orders', 150);
insert into bowline_id_high (HIGH, MADE_AT) overriding system value values (1, '2026-12-18 00:00:00');
alter table bowline_id_high alter column HIGH restart with 2;
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'00637c47ab8a3794adf2c52950281411', 'shop', 'beans.deduct', 'user-2', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'034faebc2322ea88eb9cc7ed4844a9ee', 'order of outbox leased', 'beans.deduct', 'user-1', 1, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'3ded26525c66facd31e52626acb63c7d', 'till', 'beans.deduct', 'user-1', 1, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'57c92e7636038829e7da73360a7745ee', 'shop', 'beans.deduct', 'user-5', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'6a056270344e2b15a8d117822da1e50c', 'shop', 'beans.deduct', 'user-1', 4, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'8518ad99c0c0384efff76122ae69531e', 'shop', 'beans.deduct', 'key-ä', 1, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'94c330a23b506c09f614fb877a9244d2', 'order of outbox numbered', 'beans.deduct', 'user-1', 3, '2026-12-18 00:00:00');
insert into bowline_key_sequence (SEQUENCE_KEY, SOURCE, TOPIC, KEY_NAME, LAST_NUMBER, DRAWN_AT) values (x'a877df46aa0fe2e437276a14862be325', 'order of outbox numbered', 'beans.deduct', '0xff0007', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, ATTEMPTS, TOUCHED_AT) values (x'041ce156dc3d0f7794cc0dbb9db2c436', 'beans.deduct', 'bean-service', 'once', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, ATTEMPTS, TOUCHED_AT) values (x'1973876a571445a20b626197ba583d54', 'beans.deduct', 'bean-service', 'thrice', 3, '2026-12-18 00:00:00');
insert into bowline_attempt (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, ATTEMPTS, TOUCHED_AT) values (x'79241740d8bcb8f9c6ab27d047bda065', 'tenants', 'bean-service', 'north counted', 1, '2026-12-18 00:00:00');
insert into bowline_attempt (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, ATTEMPTS, TOUCHED_AT) values (x'c169bf2afe4c64f24e2bafad66f5f82e', 'tenants', 'bean-service', 'north same', 1, '2026-12-18 00:00:00');
insert into bowline_inbox (MESSAGE_KEY, GROUP_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, DONE_AT, SOURCE, APPENDED_AT, WRITTEN_BY) values (x'971debd32715e2a3514f9e0264c5c847', x'd1fec6cb636cb812324284f07f1662e1', 'orders--eu', 'pattern-reader', 'm', 1797552000000, 'trade', null, 1888334555229894830);
insert into bowline_inbox (MESSAGE_KEY, GROUP_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, DONE_AT, SOURCE, APPENDED_AT, WRITTEN_BY) values (x'a82ace15d4d672c71cf856993d4b8a9a', x'7987fc91a1287a94ed0f326d04d430b6', 'beans.deduct', 'bean-service', 'm1', 1797552000000, 'shop', null, 63527793097819679);
insert into bowline_inbox (MESSAGE_KEY, GROUP_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, DONE_AT, SOURCE, APPENDED_AT, WRITTEN_BY) values (x'df15726c3ebe21b1bba19af8aacad7ca', x'cba898306057e3d8a4050dfaa733c5ed', 'orders', 'reconciled', 'applied', 1797552000000, 'trade', 4711, 4749943812268833762);
insert into bowline_inbox_group (READER_KEY, TOPIC, GROUP_NAME, INBOX_NAME, DEAD_LETTER_TOPIC, COMPLETE_SINCE, CHECK_DUE_AT, CHECKED_AT, MISSING) values (x'02bf30e8a0abdf912fb47cf5d93452e6', 'orders', 'reconciled', 'reconciled', 'dead', 1797552000000, null, 1797552000000, 1);
insert into bowline_inbox_checked (READER_KEY, SENDER_KEY, SENDER, CHECKED_UNTIL) values (x'02bf30e8a0abdf912fb47cf5d93452e6', x'fb4501dda77db1a6fff3216050862036', 'outbox shop', 4712);
insert into bowline_inbox_unsettled (READER_KEY, ID_KEY, MESSAGE_ID, VERDICT) values (x'02bf30e8a0abdf912fb47cf5d93452e6', x'175e09c404be12d4dada5063db4b2b99', 'lost', 'MISSING');
insert into bowline_inbox_unsettled (READER_KEY, ID_KEY, MESSAGE_ID, VERDICT) values (x'02bf30e8a0abdf912fb47cf5d93452e6', x'b9075900638d78c2468238d192c853c3', 'waiting', 'ON_ITS_WAY');
insert into bowline_inbox_unsettled (READER_KEY, ID_KEY, MESSAGE_ID, VERDICT) values (x'02bf30e8a0abdf912fb47cf5d93452e6', x'f5bbc03b658fd407c7972032cc26c0a2', 'dismissed', 'DISMISSED');
insert into bowline_inbox_letter (LETTER_KEY, OWNER_KEY, TOPIC, GROUP_NAME, INBOX_ID, MESSAGE_ID, KEY_NAME, LETTER_TOPIC, STATE, SOURCE, APPENDED_AT, MESSAGE, RECORDED_AT, CHANGED_AT, HANDLED_AT) values (x'0ba4cf32a74b8fa5e0496f2c9300af41', x'02bf30e8a0abdf912fb47cf5d93452e6', 'orders', 'reconciled', x'646973636172646564', 'discarded', 'anna', 'dead', 'discarded', 'trade', 4711, null, 1797552000000, 1797552000000, null);
insert into bowline_inbox_letter (LETTER_KEY, OWNER_KEY, TOPIC, GROUP_NAME, INBOX_ID, MESSAGE_ID, KEY_NAME, LETTER_TOPIC, STATE, SOURCE, APPENDED_AT, MESSAGE, RECORDED_AT, CHANGED_AT, HANDLED_AT) values (x'5f216824ec97d9b92c80798017191d7b', x'02bf30e8a0abdf912fb47cf5d93452e6', 'orders', 'reconciled', x'73686564', 'shed', 'anna', 'parking', 'shed', 'trade', 4711, null, 1797552000000, 1797552000000, null);
insert into bowline_inbox_letter (LETTER_KEY, OWNER_KEY, TOPIC, GROUP_NAME, INBOX_ID, MESSAGE_ID, KEY_NAME, LETTER_TOPIC, STATE, SOURCE, APPENDED_AT, MESSAGE, RECORDED_AT, CHANGED_AT, HANDLED_AT) values (x'836a6f0b4ce097d8f5bd74b2696a529b', x'02bf30e8a0abdf912fb47cf5d93452e6', 'orders', 'reconciled', x'6661696c6564', 'failed', 'anna', 'dead', 'RECORDED', 'trade', 4711, x'01000000066f7264657273000000066661696c65640100000004616e6e6100000000000000066661696c6564010000000017aac56f', 1797552000000, 1797552000000, null);
insert into bowline_inbox_filtered (ROW_KEY, CHAIN_KEY, FIRST_NUMBER, GROUP_KEY, TOPIC, GROUP_NAME, NUMBERS, RECORDED) values (x'd4627043f9b41ea7c46d74fae483d328', x'04ca77859957b337668e6e0f4ad25faa', 5, x'cec32c5c4d0c6883adc44be291b64646', 'orders', 'reconciled', x'ff1f', 1797552000000);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'0ecd9426225c27581cf205d20bbc5dcb', 'orders--eu', 'pattern-reader', 'm~0.04b6ddbf071eceb1', 'v2-00000000-0000-4000-8000-000000000000/3153600000000', 1, 5684541799509277865);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'49ce6495a7788bd6a1c1d1ab14dffd88', 'beans.deduct', 'bean-service', 'at-work', 'v2-00000000-0000-4000-8000-000000000000/3153600000000', 0, 4951152000000);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'75a6abbdfed96759e4d22dae80482903', 'beans.deduct', 'bean-service', 'done', 'v2-00000000-0000-4000-8000-000000000000/3153600000000', 1, 1728511799509277177);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'971debd32715e2a3514f9e0264c5c847', 'orders--eu', 'pattern-reader', 'm', 'v2-00000000-0000-4000-8000-000000000000/3153600000000', 1, 5684541799509277866);
insert into bowline_dedupe (MESSAGE_KEY, TOPIC, GROUP_NAME, MESSAGE_ID, TOKEN, DONE, UNTIL_AT) values (x'bf8d97ea62170aafbe00d36e2283d8a3', 'beans.deduct', 'bean-service', 'abandoned', 'v2-00000000-0000-4000-8000-000000000000/1', 0, 1797552000000);
insert into bowline_lock (LOCK_KEY, NAME, OWNER, TOKEN, FREE_AT) values (x'348d094e8d5ac8957495be570b5f732a', 'beans: free', 'owner-of-the-released-version/0', 1797552000000000, 1797552000000);
insert into bowline_lock (LOCK_KEY, NAME, OWNER, TOKEN, FREE_AT) values (x'97efdb988420120cddb2cb9cf6b15f3a', 'beans: held', 'owner-of-the-released-version/3153600000000', 1797552000000000, 4951152000000);
insert into bowline_fence (FENCE_KEY, NAME, TOKEN, TOUCHED_AT) values (x'69a799ea976ddfc661ef08b6ee4e82db', 'beans: user-1', 17, '2026-12-18 00:00:00');
insert into bowline_sent_chain (CHAIN_KEY, TOPIC_KEY, TOPIC, LANE, SOURCE, EPOCH) values (x'3bc62cf94b3214c58647c97fe88e4e5d', x'46758677ac20682994404540e50679f0', 'beans.deduct', 3, x'73686f70', 7);
insert into bowline_sent_mark (CHAIN_KEY, MARKED, LAST_NUMBER) values (x'3bc62cf94b3214c58647c97fe88e4e5d', 1796112000000001, 40);
insert into bowline_sent_mark (CHAIN_KEY, MARKED, LAST_NUMBER) values (x'3bc62cf94b3214c58647c97fe88e4e5d', 1796115600000000, 90);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'0c68a34578319579f87bcf8e2fa5a9f3', x'58571315f1ad29ec59f443f9f82262ea', '', 'bean-service', '', 0, '', 4, '', 0, 0, 0, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'0db6810cb56086580ac841d5959d4b7e', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', '', 2324400666995181576, 'm1', -1, '', 0, 0, -1799509277163, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'23bd29b91cdd25962824bd55967c85f2', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', 'shop', 7, 'user-1', 4, '3-3', 6, 7, 1797552000000, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'484429ebfc14c5e171959b0966cdc71d', x'1f9956bab5005b714cab83597123a9c7', '', 'outbox-reader', '', 0, '', 1, '', 0, 0, 0, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'4b2062d22772520304fa9f24a5542891', x'1f9956bab5005b714cab83597123a9c7', 'beans.deduct', 'outbox-reader', '', 1118886190621142393, 'm1', -1, '', 0, 0, -1799509277175, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'4f1afb3f1808fd174f7d94872c1f0264', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', '', 3107521166473978675, 'm2', -1, '', 0, 0, -1799509277165, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'5345921e0dd835a0ba73ba02a3f87320', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', '', 0, '', 0, '6-7', 0, 0, 0, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'9ee9638a9a645edd2e9b7544ff133fb5', x'58571315f1ad29ec59f443f9f82262ea', 'beans.deduct', 'bean-service', '', 4418614028253224171, 'm4', -1, '', 0, 0, -1799509277167, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'b695bd0f30e9fa7701dd0865500dd790', x'10c22f851ed0012046cf4695b950f03a', '', 'pattern-reader', '', 0, '', 1, '', 0, 0, 0, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'eb3ceed120cbf48b657da312a515bcf1', x'1f9956bab5005b714cab83597123a9c7', 'beans.deduct', 'outbox-reader', 'shop', 7, 'user-1', 1, '', 0, 0, 0, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'f36a98ab55e4431a11720ff1b92f8965', x'10c22f851ed0012046cf4695b950f03a', 'orders--eu', 'pattern-reader', '', 1569269192776937129, 'm', -1, '', 0, 0, -1799509277862, 1797552000000);
insert into bowline_version (VERSION_KEY, GROUP_KEY, TOPIC, GROUP_NAME, SOURCE, EPOCH, KEY_NAME, LAST_NUMBER, SKIPPED, WAITS_FIRST, WAITS_LAST, WAITS_SINCE, TOUCHED_AT) values (x'fd6d5263b78391fe6510adc78d9b7e33', x'10c22f851ed0012046cf4695b950f03a', 'orders--eu', 'pattern-reader', 'trade', 1, 'm', 1, '', 0, 0, 0, 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (3, 'trades', -1, x'2fbc51b7c79519526872f9fefc237346', 1, 'beans.deduct', 'user-2', 'refused', x'010000000c6265616e732e64656475637400000007726566757365640100000006757365722d32000000000000000772656675736564010000000006aeaea1', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (4, 'trades', -1, x'2fbc51b7c79519526872f9fefc237346', 2, 'beans.deduct', 'user-2', 'behind-refused', x'010000000c6265616e732e6465647563740000000e626568696e642d726566757365640100000006757365722d32000000000000000e626568696e642d726566757365640100000000ea2bf87f', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (5, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 3, 'beans.deduct', 'user-1', 'pending-3', x'010000000c6265616e732e6465647563740000000970656e64696e672d330100000006757365722d31000000000000000970656e64696e672d330100000000dbdfadbc', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (6, 'trades', 0, x'2fbc51b7c79519526872f9fefc237346', 3, 'beans.deduct', 'user-2', 'after-parking', x'010000000c6265616e732e6465647563740000000d61667465722d7061726b696e670100000006757365722d32000000000000000d61667465722d7061726b696e670100000000bc79d451', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (8, 'trades', 10, x'f23ff62cf93794edb4d85c677aa8b1bd', 0, 'beans.deduct', '', 'keyless', x'010000000c6265616e732e646564756374000000076b65796c657373000000000000000000000000076b65796c6573730100000000026f5c14', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (9, 'trades', 9, x'589f301fff1c7b3377aba5e2d3e5e65d', 1, 'beans.deduct', 'key-ä', 'whole', x'010000000c6265616e732e6465647563740000000577686f6c6501000000066b65792dc3a4000000020000000674656e616e7400000004c3a4206200000005656d707479000000000000000300ff7f010000000083080636', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (10, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 4, 'beans.deduct', 'user-1', 'pending-4', x'010000000c6265616e732e6465647563740000000970656e64696e672d340100000006757365722d31000000000000000970656e64696e672d34010000000020b594d7', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (11, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', -2, 'beans.deduct', 'user-1', 'sent-2', x'010000000c6265616e732e6465647563740000000673656e742d320100000006757365722d31000000000000000673656e742d32010000000082a80a9c', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (12, 'leased', 12, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'without-number', x'010000000c6265616e732e6465647563740000000e776974686f75742d6e756d6265720100000006757365722d31000000000000000e776974686f75742d6e756d6265720100000000582eeb1d', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (16, 'numbered', 30, x'c801668870a13133edc2a75af41f4715', 0, 'beans.deduct', '0xff0007', 'binary', x'010000000c6265616e732e6465647563740000000662696e617279010000000830786666303030370000000300000005627974657300000012626f776c696e652d62797465733a666530310000000574776963650000000000000012626f776c696e652d6b65792d666f726d61740000000368657800000000000000000300000005627974657300000002fe01000000057477696365000000056669727374000000057477696365ffffffff62bfd72d', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (18, 'deferred', 12, x'bdd88613e35c23152db77d036f87cbf5', 1, 'beans.deduct', 'user-1', 'moved', x'010000000c6265616e732e646564756374000000056d6f7665640100000006757365722d3100000000000000056d6f76656401000000004ed7a239', 1797552000000);
insert into bowline_outbox (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT) overriding system value values (19, 'deferred', 32, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'unnumbered', x'010000000c6265616e732e6465647563740000000a756e6e756d62657265640100000006757365722d31000000000000000a756e6e756d626572656401000000004797cb10', 1797552000000);
alter table bowline_outbox alter column ID restart with 20;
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
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 0, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 1, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 2, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 3, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 4, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 5, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 6, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 7, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 8, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 9, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 10, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 11, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 12, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 13, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 14, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 15, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 16, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 17, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 18, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 19, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 20, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 21, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 22, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 23, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 24, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 25, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 26, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 27, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 28, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 29, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 30, 'relay-of-the-released-version', 1, 1797552000000);
insert into bowline_outbox_lane (OUTBOX, LANE, OWNER, EPOCH, FREE_AT) values ('numbered', 31, 'relay-of-the-released-version', 1, 1797552000000);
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
insert into bowline_outbox_relay (OUTBOX, RELAY, ALIVE_UNTIL) values ('numbered', 'relay-of-the-released-version', 1797552000000);
insert into bowline_outbox_relay (OUTBOX, RELAY, ALIVE_UNTIL) values ('trades', 'relay-of-the-released-version', 1797552000000);
insert into bowline_outbox_parked (OUTBOX, LINE_KEY, LANE, TOPIC, KEY_NAME, MESSAGE_ID, REASON, PARKED_AT) values ('leased', x'2d57431b626311fad3f3432eeeedfd8a', 27, 'beans.deduct', 'user-3', '', 'by a person', 1797552000000);
insert into bowline_outbox_parked (OUTBOX, LINE_KEY, LANE, TOPIC, KEY_NAME, MESSAGE_ID, REASON, PARKED_AT) values ('trades', x'2fbc51b7c79519526872f9fefc237346', 0, 'beans.deduct', 'user-2', 'refused', 'too large for the broker', 1797552000000);
insert into bowline_outbox_sent (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT, SENT_AT) overriding system value values (1, 'trades', 12, x'bdd88613e35c23152db77d036f87cbf5', 1, 'beans.deduct', 'user-1', 'sent-1', x'010000000c6265616e732e6465647563740000000673656e742d310100000006757365722d31000000000000000673656e742d3101000000003ffd60d1', 1797552000000, 1797552000000);
insert into bowline_outbox_sent (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT, SENT_AT) overriding system value values (3, 'numbered', 12, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'n11', x'010000000c6265616e732e646564756374000000036e31310100000006757365722d3100000000000000036e31310100000000d72c5b1f', 1797552000000, 1797552000000);
insert into bowline_outbox_sent (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT, SENT_AT) overriding system value values (4, 'numbered', 12, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'n12', x'010000000c6265616e732e646564756374000000036e31320100000006757365722d3100000000000000036e3132010000000000427b68', 1797552000000, 1797552000000);
insert into bowline_outbox_sent (ID, OUTBOX, LANE, LINE_KEY, KEY_NUMBER, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE, APPENDED_AT, SENT_AT) overriding system value values (5, 'numbered', 12, x'bdd88613e35c23152db77d036f87cbf5', 0, 'beans.deduct', 'user-1', 'n13', x'010000000c6265616e732e646564756374000000036e31330100000006757365722d3100000000000000036e313301000000004d679b45', 1797552000000, 1797552000000);
alter table bowline_outbox_sent alter column ID restart with 6;
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'0d3f6edbab9d8437c80580fa4e4c02cd', 583637268477210112, '', 'b10c;tttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttt;1;shop%3B', 1797552000000);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'0d3f6edbab9d8437c80580fa4e4c02cd', 583637268477210113, '', '%C3%A4;7', 1797552000000);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'0d3f6edbab9d8437c80580fa4e4c02cd', 6895867253688014848, '', 'b10c;beans.deduct;3;shop;7', 1797552000000);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'3848400d723f21c173572320501b8a9f', 0, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'3848400d723f21c173572320501b8a9f', 1, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'c84b825fb8b98280e02f7eefcaf1f609', 11, 'numbered', 'n11', 1797552000000);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'c84b825fb8b98280e02f7eefcaf1f609', 12, 'numbered', 'n12', 1797552000000);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'c84b825fb8b98280e02f7eefcaf1f609', 13, 'numbered', 'n13', 1797552000000);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 0, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 1, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 2, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 3, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 4, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 5, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 6, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 7, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 8, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 9, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 10, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 11, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 12, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 13, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 14, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 15, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 16, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 17, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 18, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 19, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 20, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 21, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 22, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 23, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 24, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 25, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 26, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 27, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 28, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 29, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 30, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fa2f9f4e9bba0ed3da15cfd2cbde8ae6', 31, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 0, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 1, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 2, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 3, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 4, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 5, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 6, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 7, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 8, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 9, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 10, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 11, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 12, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 13, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 14, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 15, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 16, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 17, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 18, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 19, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 20, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 21, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 22, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 23, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 24, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 25, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 26, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 27, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 28, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 29, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 30, '', '1', 0);
insert into bowline_outbox_number (CHAIN_KEY, LANE_NUMBER, OUTBOX, MESSAGE_ID, RECORDED) values (x'fd3d75e2bf9717980e8e7b61978121c6', 31, '', '1', 0);
insert into bowline_retry_lane (GROUP_KEY, LANE, TOPIC_KEY, TOPIC, GROUP_NAME, WHOLE_GROUP, CLAIM, VERSION) values (x'562fd0fc704121526ecf37b3c7533155', 0, x'9760ba340673d27e6e16f48a8733f724', 'tenants', 'bean-service', x'6265616e2d73657276696365', 1, 1797552000000000);
insert into bowline_retry_lane (GROUP_KEY, LANE, TOPIC_KEY, TOPIC, GROUP_NAME, WHOLE_GROUP, CLAIM, VERSION) values (x'7fe75a2a8c6e463226167deacbf0e597', 0, x'46758677ac20682994404540e50679f0', 'beans.deduct', 'bean-service', x'6265616e2d73657276696365', 1, 1797552000000000);
insert into bowline_retry_lane (GROUP_KEY, LANE, TOPIC_KEY, TOPIC, GROUP_NAME, WHOLE_GROUP, CLAIM, VERSION) values (x'7fe75a2a8c6e463226167deacbf0e597', 1, x'46758677ac20682994404540e50679f0', 'beans.deduct', 'bean-service', x'6265616e2d73657276696365', 1, 1797552000000000);
insert into bowline_retry_key (QUEUE_KEY, GROUP_KEY, LANE_KEY, LANE, KEY_NAME, WHOLE_KEY, ENTERED, MESSAGES, FIRST_ROW, LAST_ROW, FIRST_STORED_AT, DUE_AT, TOKEN, WHOLE_REASON) values (x'1de5423996b5aaeffd3821dc79560928', x'7fe75a2a8c6e463226167deacbf0e597', x'6e8c8d0323c805a4e4f7894541e163d4', 1, 'key-ä', x'6b65792dc3a4', 1797552000000000, 1, 1, 1, 1797552000000, 1797552000000, null, x'6a6176612e6c616e672e496c6c6567616c5374617465457863657074696f6e3a2074686520706172746e657220697320646f776e');
insert into bowline_retry_key (QUEUE_KEY, GROUP_KEY, LANE_KEY, LANE, KEY_NAME, WHOLE_KEY, ENTERED, MESSAGES, FIRST_ROW, LAST_ROW, FIRST_STORED_AT, DUE_AT, TOKEN, WHOLE_REASON) values (x'43847e1b6d2ba7a24dfea345dae86d5f', x'7fe75a2a8c6e463226167deacbf0e597', x'c9a470889d0c140ca40a664bc518a851', 0, null, null, 1797552000000000, 1, 1, 1, 1797552000000, 1797552000000, null, x'6a6176612e6c616e672e496c6c6567616c5374617465457863657074696f6e3a2074686520706172746e657220697320646f776e');
insert into bowline_retry_key (QUEUE_KEY, GROUP_KEY, LANE_KEY, LANE, KEY_NAME, WHOLE_KEY, ENTERED, MESSAGES, FIRST_ROW, LAST_ROW, FIRST_STORED_AT, DUE_AT, TOKEN, WHOLE_REASON) values (x'7df946c47c5cab7325a000fdaa380c10', x'7fe75a2a8c6e463226167deacbf0e597', x'c9a470889d0c140ca40a664bc518a851', 0, 'edited', x'656469746564', 1797552000000000, 1, 1, 1, 1797552000000, 1797552000000, null, x'696f2e626f776c696e652e636f6e73756d65722e556e70726f6365737361626c653a206e6f2073756368206265616e');
insert into bowline_retry_key (QUEUE_KEY, GROUP_KEY, LANE_KEY, LANE, KEY_NAME, WHOLE_KEY, ENTERED, MESSAGES, FIRST_ROW, LAST_ROW, FIRST_STORED_AT, DUE_AT, TOKEN, WHOLE_REASON) values (x'9a302a364e63321373c5169b62ecdd50', x'7fe75a2a8c6e463226167deacbf0e597', x'c9a470889d0c140ca40a664bc518a851', 0, 'parked', x'7061726b6564', 1797552000000000, 2, 1, 2, 1797552000000, null, null, x'696f2e626f776c696e652e636f6e73756d65722e556e70726f6365737361626c653a206e6f2073756368206265616e');
insert into bowline_retry_key (QUEUE_KEY, GROUP_KEY, LANE_KEY, LANE, KEY_NAME, WHOLE_KEY, ENTERED, MESSAGES, FIRST_ROW, LAST_ROW, FIRST_STORED_AT, DUE_AT, TOKEN, WHOLE_REASON) values (x'cba475813afbd4277a6ea039103e1009', x'7fe75a2a8c6e463226167deacbf0e597', x'6e8c8d0323c805a4e4f7894541e163d4', 1, 'skipped', x'736b6970706564', 1797552000000000, 1, 1, 1, 1797552000000, 1797552000000, null, x'696f2e626f776c696e652e636f6e73756d65722e556e70726f6365737361626c653a206e6f2073756368206265616e');
insert into bowline_retry_key (QUEUE_KEY, GROUP_KEY, LANE_KEY, LANE, KEY_NAME, WHOLE_KEY, ENTERED, MESSAGES, FIRST_ROW, LAST_ROW, FIRST_STORED_AT, DUE_AT, TOKEN, WHOLE_REASON) values (x'f2aca6588ca57b85461d358e3a9d3858', x'562fd0fc704121526ecf37b3c7533155', x'6c0b57438b005a88df4ffb1fc12892c6', 0, 'user-1', x'757365722d31', 1797552000000000, 2, 1, 2, 1797552000000, 1797552000000, null, x'6a6176612e6c616e672e496c6c6567616c5374617465457863657074696f6e3a2074686520706172746e657220697320646f776e');
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'1de5423996b5aaeffd3821dc79560928', 1, x'a673832f42837f3b5461070b32e5e3e9', 403, 1, 0, 0, 1797552000000, x'77686f6c65', x'01010000000c6265616e732e6465647563740000000101000000013001000000106265616e732e6465647563742f312f30010000000d3137393935303932373732313301000000066b65792dc3a400000004010000000d626f776c696e652d7374616d700100000042313b693d77686f6c653b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d313b6e3d313b6f3d313b643d31323332323237333739010000000674656e616e740100000004c3a420620100000005656d7074790100000000010000000b626f776c696e652d74616701000000047061696402000000066b65792dc3a400000004010000000d626f776c696e652d7374616d700100000042313b693d77686f6c653b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d313b6e3d313b6f3d313b643d31323332323237333739010000000674656e616e740100000004c3a420620100000005656d7074790100000000010000000b626f776c696e652d7461670100000004706169640100000000', x'00ff7f', null);
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'43847e1b6d2ba7a24dfea345dae86d5f', 1, x'13ffe8b083fcd15a1e37902841bc26bc', 257, 1, 0, 0, 1797552000000, x'6b65796c657373', x'01010000000c6265616e732e6465647563740000000001000000013001000000106265616e732e6465647563742f302f30010000000d313739393530393237373231350000000001010000000d626f776c696e652d7374616d70010000003d313b693d6b65796c6573733b733d73686f703b653d316132666231633761316263363035363b6c3d303b6e3d313b6f3d313b643d3537333636393733380000000001010000000d626f776c696e652d7374616d70010000003d313b693d6b65796c6573733b733d73686f703b653d316132666231633761316263363035363b6c3d303b6e3d313b6f3d313b643d3537333636393733380100000000', x'6b65796c657373', null);
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'7df946c47c5cab7325a000fdaa380c10', 1, x'0870a29a2e7336fb9c589fca03577713', 317, 0, 0, 0, 1797552000000, x'6261642d656469746564', x'01010000000c6265616e732e6465647563740000000001000000013201000000106265616e732e6465647563742f302f32010000000d31373939353039323737323135010000000665646974656400000001010000000d626f776c696e652d7374616d70010000004b313b693d6261642d6564697465643b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d303b6e3d333b753d323b6f3d313b643d31333337333435373536020000000665646974656400000001010000000d626f776c696e652d7374616d70010000004b313b693d6261642d6564697465643b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d303b6e3d333b753d323b6f3d313b643d313333373334353735360100000000', x'6261642d656469746564', x'636f72726563746564');
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'9a302a364e63321373c5169b62ecdd50', 1, x'04b3f76559f68b99f48e21149727b056', 287, 1, 0, 0, 1797552000000, x'626164', x'01010000000c6265616e732e6465647563740000000001000000013101000000106265616e732e6465647563742f302f31010000000d3137393935303932373732313501000000067061726b656400000001010000000d626f776c696e652d7374616d700100000044313b693d6261643b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d303b6e3d323b753d313b6f3d313b643d3235373034383939343102000000067061726b656400000001010000000d626f776c696e652d7374616d700100000044313b693d6261643b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d303b6e3d323b753d313b6f3d313b643d323537303438393934310100000000', x'626164', null);
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'9a302a364e63321373c5169b62ecdd50', 2, x'9082faf2c312e414fde9e38bc236afba', 284, 0, 0, 0, 1797552000000, x'626568696e64', x'01010000000c6265616e732e6465647563740000000001000000013301000000106265616e732e6465647563742f302f33010000000d3137393935303932373732313501000000067061726b656400000001010000000d626f776c696e652d7374616d700100000041313b693d626568696e643b733d73686f703b653d316132666231633761316263363035363b6b3d323b6c3d303b6e3d343b753d313b643d3330343335323035343802000000067061726b656400000001010000000d626f776c696e652d7374616d700100000041313b693d626568696e643b733d73686f703b653d316132666231633761316263363035363b6b3d323b6c3d303b6e3d343b753d313b643d333034333532303534380100000000', x'626568696e64', null);
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'cba475813afbd4277a6ea039103e1009', 1, x'bd9510125748577ec986ec3e5452533f', 311, 1, 0, 1, 1797552000000, x'6261642d736b6970706564', x'01010000000c6265616e732e6465647563740000000101000000013101000000106265616e732e6465647563742f312f31010000000d313739393530393237373231350100000007736b697070656400000001010000000d626f776c696e652d7374616d70010000004b313b693d6261642d736b69707065643b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d313b6e3d323b753d313b6f3d313b643d3331393433333038380200000007736b697070656400000001010000000d626f776c696e652d7374616d70010000004b313b693d6261642d736b69707065643b733d73686f703b653d316132666231633761316263363035363b6b3d313b663b6c3d313b6e3d323b753d313b6f3d313b643d3331393433333038380100000000', x'6261642d736b6970706564', null);
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'f2aca6588ca57b85461d358e3a9d3858', 1, x'8735cd524290a65f49901a5b1f53b00f', 283, 1, 0, 0, 1797552000000, x'73616d65', x'01010000000774656e616e747300000000010000000130010000000b74656e616e74732f302f30010000000d313739393530393237373537310100000006757365722d3100000001010000000d626f776c696e652d7374616d700100000041313b693d73616d653b733d73686f703b653d316132666231633762383038366662343b6b3d313b663b6c3d303b6e3d313b6f3d313b643d313030333833343438350200000006757365722d3100000001010000000d626f776c696e652d7374616d700100000041313b693d73616d653b733d73686f703b653d316132666231633762383038366662343b6b3d313b663b6c3d303b6e3d313b6f3d313b643d31303033383334343835010000000001000000056e6f727468', x'6e6f727468', null);
insert into bowline_retry_message (QUEUE_KEY, ROW_ID, MESSAGE_KEY, MESSAGE_SIZE, ATTEMPTS, DEFERRALS, SKIPPED, STORED_AT, WHOLE_ID, ENVELOPE, BODY, EDITED_BODY) values (x'f2aca6588ca57b85461d358e3a9d3858', 2, x'8735cd524290a65f49901a5b1f53b00f', 271, 0, 0, 0, 1797552000000, x'73616d65', x'01010000000774656e616e747300000000010000000131010000000b74656e616e74732f302f31010000000d313739393530393237373537310100000006757365722d3100000001010000000d626f776c696e652d7374616d70010000003b313b693d73616d653b733d73686f703b653d316132666231633762383038366662343b6b3d323b6c3d303b6e3d323b643d333731313231303330360200000006757365722d3100000001010000000d626f776c696e652d7374616d70010000003b313b693d73616d653b733d73686f703b653d316132666231633762383038366662343b6b3d323b6c3d303b6e3d323b643d3337313132313033303601000000000100000005736f757468', x'736f757468', null);
insert into bowline_outbox_scheduled (MESSAGE_KEY, ID, OUTBOX, LANE, LINE_KEY, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE_SIZE, MESSAGE, DUE_AT, SCHEDULED_AT) overriding system value values (x'49de2736c4825b6564ad7b2fdc51f154', 3, 'reminders', 12, x'bdd88613e35c23152db77d036f87cbf5', 'beans.deduct', 'user-1', 'second', 61, x'010000000c6265616e732e646564756374000000067365636f6e640100000006757365722d3100000000000000067365636f6e6401000000004c4f2d01', 4102444800000, 1797552000000);
insert into bowline_outbox_scheduled (MESSAGE_KEY, ID, OUTBOX, LANE, LINE_KEY, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE_SIZE, MESSAGE, DUE_AT, SCHEDULED_AT) overriding system value values (x'68a9f4a50742920643051715aeb696ea', 4, 'reminders', 12, x'bdd88613e35c23152db77d036f87cbf5', 'beans.deduct', 'user-1', 'third', 59, x'010000000c6265616e732e6465647563740000000574686972640100000006757365722d31000000000000000574686972640100000000b756344e', 4102444800000, 1797552000000);
insert into bowline_outbox_scheduled (MESSAGE_KEY, ID, OUTBOX, LANE, LINE_KEY, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE_SIZE, MESSAGE, DUE_AT, SCHEDULED_AT) overriding system value values (x'a0af09d0aab6cb8695d3f2d6e99db4e1', 2, 'reminders', 12, x'bdd88613e35c23152db77d036f87cbf5', 'beans.deduct', 'user-1', 'first', 59, x'010000000c6265616e732e6465647563740000000566697273740100000006757365722d31000000000000000566697273740100000000e511f2a1', 4102444800000, 1797552000000);
insert into bowline_outbox_scheduled (MESSAGE_KEY, ID, OUTBOX, LANE, LINE_KEY, TOPIC, KEY_NAME, MESSAGE_ID, MESSAGE_SIZE, MESSAGE, DUE_AT, SCHEDULED_AT) overriding system value values (x'f965d39973b5d6cefefe61a26f7c4a21', 1, 'reminders', 9, x'589f301fff1c7b3377aba5e2d3e5e65d', 'beans.deduct', 'key-ä', 'whole', 88, x'010000000c6265616e732e6465647563740000000577686f6c6501000000066b65792dc3a4000000020000000674656e616e7400000004c3a4206200000005656d707479000000000000000300ff7f010000000083080636', 0, 1797552000000);
alter table bowline_outbox_scheduled alter column ID restart with 5;

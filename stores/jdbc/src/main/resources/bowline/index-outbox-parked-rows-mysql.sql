-- Optional: finds the rows of one parked key among those of many thousands.
-- Every append writes to it too. Run it once.
create index bowline_outbox_parked_rows on bowline_outbox (outbox, lane, line_key, id) algorithm=inplace lock=none;

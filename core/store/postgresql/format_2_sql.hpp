// The tables of format 2 in PostgreSQL, and what core/store/transactions.cpp says as functions of the server.
// Each function takes a batch, and locks its rows in the order of its arguments, which the caller has sorted.
#pragma once

namespace processhub::store {

inline constexpr const char* kPostgresqlTablesOfFormat2 = R"sql(
CREATE TABLE processhub_counters (name text, slot int, value bigint NOT NULL, PRIMARY KEY (name, slot));
INSERT INTO processhub_counters VALUES ('forgotten', 0, 0), ('import', 0, 0);
CREATE TABLE processhub_leases (
  number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, node text COLLATE "C" NOT NULL,
  incarnation bigint NOT NULL, renewed bigint NOT NULL, batch bigint NOT NULL);
CREATE TABLE processhub_entities (
  lease bigint NOT NULL, activation bigint NOT NULL, revision bigint NOT NULL, saved bigint NOT NULL, due bigint,
  empty_since bigint, newest_call bigint NOT NULL, part smallint NOT NULL, lost boolean NOT NULL,
  id text COLLATE "C" PRIMARY KEY, record bytea) WITH (fillfactor = 80);
ALTER TABLE processhub_entities ALTER COLUMN record SET STORAGE EXTERNAL;
CREATE INDEX processhub_due_entities ON processhub_entities (due, id) WHERE due IS NOT NULL;
CREATE INDEX processhub_empty_entities ON processhub_entities (empty_since) WHERE empty_since IS NOT NULL;
CREATE TABLE processhub_messages (
  part bigint, receiver text COLLATE "C", number bigint GENERATED ALWAYS AS IDENTITY (CACHE 1), tag text NOT NULL,
  name text NOT NULL, body bytea NOT NULL, delay bigint NOT NULL, sent bigint NOT NULL,
  attempts bigint NOT NULL DEFAULT 0, retry_at bigint NOT NULL DEFAULT 0, error text NOT NULL DEFAULT '',
  PRIMARY KEY (part, receiver, number))
  WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0,
        vacuum_truncate = false);
CREATE TABLE processhub_dead_letters (LIKE processhub_messages, PRIMARY KEY (part, receiver, number));
CREATE TABLE processhub_sends (
  caller bigint, number bigint, settled bigint NOT NULL, added bigint NOT NULL, PRIMARY KEY (caller, number));
CREATE TABLE processhub_entry_sets (
  number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, owner text COLLATE "C", of_entity boolean NOT NULL,
  UNIQUE (owner, of_entity));
CREATE TABLE processhub_entries (
  entry_set bigint, table_number bigint, key bytea, value bytea NOT NULL,
  PRIMARY KEY (entry_set, table_number, key));
CREATE TABLE processhub_purged (origin text COLLATE "C" PRIMARY KEY, counter bigint NOT NULL);
CREATE INDEX processhub_tombstones ON processhub_children (changed) WHERE erased;
CREATE FUNCTION processhub_now() RETURNS bigint LANGUAGE sql
  AS 'SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint';
UPDATE processhub_children SET saved = processhub_now() WHERE erased;
UPDATE processhub_about SET value = '2' WHERE name = 'format';
)sql";

/// Stands for PLPGSQL below. A plan is made once for each connection, so it must use the index however small
/// the table is then. No function waits long for a locked row, because its whole batch would wait.
inline constexpr const char* kPostgresqlFunctionSettings =
    "LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off "
    "/*3 SET enable_hashjoin = off SET enable_mergejoin = off */ "
    "SET enable_bitmapscan = off SET jit = off SET lock_timeout = '100ms'";

inline constexpr const char* kPostgresqlEntityFunctions = R"sql(
CREATE FUNCTION processhub_fence(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint)
RETURNS boolean PLPGSQL AS $$
BEGIN
  UPDATE processhub_leases SET batch = of_batch
  WHERE number = of_lease AND node = of_node AND incarnation = of_incarnation AND batch <= of_batch;
  RETURN FOUND;
END $$;

CREATE FUNCTION processhub_keep_lease(ended bigint[], of_lease bigint, of_node text, of_incarnation bigint,
                                      lease_time bigint)
RETURNS TABLE (own boolean, lease bigint, holder text, holder_incarnation bigint) PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  kept bigint;
BEGIN
  IF of_node <> '' THEN
    UPDATE processhub_leases SET renewed = now_us WHERE number = of_lease AND number <> ALL(ended) AND
      node = of_node AND incarnation = of_incarnation RETURNING number INTO kept;
    IF NOT FOUND THEN
      INSERT INTO processhub_leases VALUES (DEFAULT, of_node, of_incarnation, now_us, 0) RETURNING number INTO kept;
    END IF;
  END IF;
  DELETE FROM processhub_leases WHERE number = ANY(ARRAY(SELECT number FROM processhub_leases
    WHERE number = ANY(ended) OR abs(renewed - now_us) > lease_time FOR UPDATE SKIP LOCKED));
  RETURN QUERY SELECT number = kept, number, node::text COLLATE "default", incarnation FROM processhub_leases ORDER BY number;
END $$;

-- Nothing if the lease has ended. Else the claimed rows (`number`: the revision), those that another lease holds
-- (the activation), and a last one without an id (the counter `forgotten`).
CREATE FUNCTION processhub_activate(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
                                    ids text[], parts bigint[], activations bigint[])
RETURNS TABLE (entity text, verdict int, was_lost boolean, number bigint, latest_record bytea, holder text,
               holder_incarnation bigint) PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  claimed bigint;
BEGIN
  IF NOT processhub_fence(of_lease, of_batch, of_node, of_incarnation) THEN RETURN; END IF;
  RETURN QUERY INSERT INTO processhub_entities AS e
    SELECT of_lease, t.activation, 0, 0, NULL, now_us, 0, t.part, false, t.id, NULL
    FROM unnest(ids, parts, activations) t (id, part, activation)
  ON CONFLICT (id) DO UPDATE SET lease = of_lease, activation = EXCLUDED.activation,
    lost = CASE WHEN e.lease = of_lease THEN e.lost AND e.activation = EXCLUDED.activation ELSE e.lease <> 0 END
  WHERE CASE e.lease WHEN 0 THEN true WHEN of_lease THEN e.activation <= EXCLUDED.activation
        ELSE NOT EXISTS (SELECT FROM processhub_leases l WHERE l.number = e.lease) END
  RETURNING e.id, 0, e.lost, e.revision, e.record, NULL::text, NULL::bigint;
  GET DIAGNOSTICS claimed = ROW_COUNT;
  IF claimed < cardinality(ids) THEN
    RETURN QUERY SELECT t.id, 3, false, held.activation, NULL::bytea, held.node, held.incarnation
    FROM unnest(ids) t (id), LATERAL (SELECT e.activation, l.node, l.incarnation FROM processhub_entities e
      LEFT JOIN processhub_leases l ON l.number = e.lease WHERE e.id = t.id AND e.lease <> of_lease LIMIT 1) held;
  END IF;
  -- After the insert, which has waited for a purge of an old row.
  RETURN QUERY SELECT '', 0, false, value, NULL::bytea, NULL::text, NULL::bigint FROM processhub_counters
  WHERE name = 'forgotten' AND slot = 0;
END $$;

CREATE FUNCTION processhub_release(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
                                   ids text[], parts bigint[], activations bigint[])
RETURNS SETOF boolean PLPGSQL AS $$
DECLARE
  fenced boolean := NOT processhub_fence(of_lease, of_batch, of_node, of_incarnation);
  latest bigint;
BEGIN
  FOR i IN 1 .. cardinality(ids) LOOP
    UPDATE processhub_entities SET lease = 0
    WHERE id = ids[i] AND lease = of_lease AND activation = activations[i] AND NOT fenced RETURNING revision INTO latest;
    IF latest = 0 THEN DELETE FROM processhub_entities WHERE id = ids[i]; END IF;
    RETURN NEXT EXISTS (SELECT FROM processhub_messages WHERE part = parts[i] AND receiver = ids[i]);
  END LOOP;
END $$;
)sql";

/// The lists that begin with `*_of` name their commit by its position. A commit without a uid is an entity's,
/// and its epoch is its activation. Only commits that are not `done` are returned.
inline constexpr const char* kPostgresqlCommit = R"sql(
CREATE FUNCTION processhub_commit(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
  uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[],
  records bytea[], dues bigint[], empties bigint[], newest_calls bigint[],
  taken_of bigint[], taken_numbers bigint[], taken_tags text[],
  sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[],
  dropped_of bigint[], dropped_tables bigint[],
  entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[])
RETURNS TABLE (at int, verdict int, latest_epoch bigint, latest_restarts bigint, latest_node text,
               latest_incarnation bigint) PLPGSQL AS $$
DECLARE
  fenced boolean := of_lease <> 0 AND NOT processhub_fence(of_lease, of_batch, of_node, of_incarnation);
  now_us bigint := processhub_now();
  applied boolean[] := array_fill(false, ARRAY[cardinality(ids)]);
  sets bigint[] := array_fill(0, ARRAY[cardinality(ids)]);
  places tid[];
  missing bigint[];
  r record;
  stored bigint := 0;
  number_of_set bigint;
BEGIN
  SELECT array_agg(m.ctid ORDER BY t.n), coalesce(array_agg(t.of) FILTER (WHERE m.ctid IS NULL), '{}') INTO places, missing
  FROM unnest(taken_of, taken_numbers, taken_tags) WITH ORDINALITY t (of, number, tag, n) LEFT JOIN LATERAL (
    SELECT ctid FROM processhub_messages WHERE part = parts[t.of] AND receiver = ids[t.of] AND number = t.number AND
      tag = t.tag FOR UPDATE) m ON true;
  FOR i IN 1 .. cardinality(ids) LOOP
    at := i; verdict := 0; latest_node := '';
    IF uids[i] <> '' THEN
      SELECT epoch, restarts, node, incarnation, revision, erased INTO r FROM processhub_children WHERE uid = uids[i]
      FOR NO KEY UPDATE;
      IF NOT FOUND OR r.erased OR (r.epoch, r.restarts, r.node, r.incarnation)
          < (epochs[i], restart_counts[i], of_node COLLATE "C", of_incarnation) THEN
        verdict := 2;
      ELSIF (r.epoch, r.restarts, r.node, r.incarnation) <> (epochs[i], restart_counts[i], of_node, of_incarnation) THEN
        verdict := 1; latest_epoch := r.epoch; latest_restarts := r.restarts; latest_node := r.node;
        latest_incarnation := r.incarnation;
      ELSIF r.revision + 1 = revisions[i] AND i <> ALL(missing) THEN
        UPDATE processhub_children SET revision = revisions[i], record = records[i], saved = now_us WHERE uid = uids[i];
        applied[i] := true;
      ELSIF r.revision <> revisions[i] THEN
        verdict := 5;
      END IF;
    ELSIF fenced THEN
      verdict := 1; latest_epoch := 0; latest_restarts := 0; latest_incarnation := 0;
    ELSE
      UPDATE processhub_entities SET revision = revisions[i], record = records[i], saved = now_us, due = nullif(dues[i], 0)
      WHERE id = ids[i] AND lease = of_lease AND activation = epochs[i] AND revision + 1 = revisions[i] AND
        i <> ALL(missing) RETURNING empty_since IS NOT NULL AS was_empty INTO r;
      applied[i] := FOUND;
      IF NOT FOUND THEN
        SELECT revision INTO r FROM processhub_entities WHERE id = ids[i] AND lease = of_lease AND activation = epochs[i];
        verdict := CASE WHEN NOT FOUND THEN 1 WHEN r.revision <> revisions[i] THEN 5 ELSE 0 END;
        latest_epoch := 0; latest_restarts := 0; latest_incarnation := 0;
      ELSIF r.was_empty OR empties[i] = 1 THEN
        UPDATE processhub_entities SET empty_since = nullif(empties[i] * now_us, 0), newest_call = newest_calls[i]
        WHERE id = ids[i];
        stored := stored + r.was_empty::int - empties[i];
      END IF;
    END IF;
    IF verdict <> 0 THEN RETURN NEXT; END IF;
  END LOOP;
  DELETE FROM processhub_messages
  WHERE ctid = ANY(ARRAY(SELECT t.place FROM unnest(places, taken_of) t (place, of) WHERE applied[t.of]));
  INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent)
  SELECT s.part, s.receiver, s.tag, s.name, s.body, s.delay, now_us
  FROM unnest(sent_of, sent_parts, receivers, tags, names, bodies, delays) WITH ORDINALITY
    s (of, part, receiver, tag, name, body, delay, n) WHERE applied[s.of] ORDER BY s.n;
  FOR r IN SELECT * FROM unnest(dropped_of, dropped_tables) d (of, table_number) WHERE applied[d.of] LOOP
    SELECT number INTO number_of_set FROM processhub_entry_sets WHERE owner = ids[r.of] AND of_entity = (uids[r.of] = '');
    IF r.table_number = 0 THEN  -- all of them
      UPDATE processhub_entry_sets SET owner = NULL WHERE number = number_of_set;
    ELSE
      DELETE FROM processhub_entries WHERE entry_set = number_of_set AND table_number = r.table_number;
    END IF;
  END LOOP;
  FOR r IN SELECT DISTINCT of FROM unnest(entry_of) of WHERE applied[of] LOOP
    SELECT number INTO number_of_set FROM processhub_entry_sets WHERE owner = ids[r.of] AND of_entity = (uids[r.of] = '');
    IF NOT FOUND THEN
      INSERT INTO processhub_entry_sets VALUES (DEFAULT, ids[r.of], uids[r.of] = '') RETURNING number INTO number_of_set;
    END IF;
    sets[r.of] := number_of_set;
  END LOOP;
  IF cardinality(entry_of) > 0 THEN
    INSERT INTO processhub_entries SELECT sets[e.of], e.table_number, e.key, e.value
    FROM unnest(entry_of, entry_tables, keys, entry_values) e (of, table_number, key, value)
    WHERE applied[e.of] AND e.value IS NOT NULL
    ON CONFLICT (entry_set, table_number, key) DO UPDATE SET value = EXCLUDED.value;
    FOR r IN SELECT * FROM unnest(entry_of, entry_tables, keys, entry_values) e (of, table_number, key, value)
        WHERE applied[e.of] AND e.value IS NULL LOOP
      DELETE FROM processhub_entries WHERE entry_set = sets[r.of] AND table_number = r.table_number AND key = r.key;
    END LOOP;
  END IF;
  IF stored <> 0 THEN  -- several rows, so that nodes seldom wait for each other
    INSERT INTO processhub_counters AS c VALUES ('entities', pg_backend_pid() % 256, stored)
    ON CONFLICT (name, slot) DO UPDATE SET value = c.value + stored;
  END IF;
END $$;
)sql";

inline constexpr const char* kPostgresqlMessageFunctions = R"sql(
CREATE FUNCTION processhub_send(callers bigint[], numbers bigint[], settleds bigint[], limits bigint[],
  parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[])
RETURNS SETOF int PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  lowest bigint;
  sizes jsonb := '{}';  -- of the inboxes that may be full
  span bigint;
BEGIN
  PERFORM pg_advisory_xact_lock(c) FROM (SELECT DISTINCT c FROM unnest(callers) c ORDER BY c) sorted;
  FOR i IN 1 .. cardinality(callers) LOOP
    IF EXISTS (SELECT FROM processhub_sends WHERE caller = callers[i] AND number = numbers[i]) THEN
      RETURN NEXT 0;
      CONTINUE;
    END IF;
    SELECT settled INTO lowest FROM processhub_sends WHERE caller = callers[i] ORDER BY number DESC LIMIT 1;
    IF numbers[i] < lowest OR numbers[i] <= (SELECT value FROM processhub_counters WHERE name = 'forgotten' AND slot = 0) THEN
      RETURN NEXT 4;
      CONTINUE;
    END IF;
    IF NOT sizes ? receivers[i] THEN
      SELECT max(number) - min(number) + 1 INTO span FROM processhub_messages WHERE part = parts[i] AND receiver = receivers[i];
      IF coalesce(span, 0) >= limits[i] THEN
        sizes := sizes || jsonb_build_object(receivers[i], (SELECT count(*) FROM (SELECT FROM processhub_messages
          WHERE part = parts[i] AND receiver = receivers[i] LIMIT limits[i]) first));
      END IF;
    END IF;
    IF (sizes -> receivers[i])::bigint >= limits[i] THEN
      RETURN NEXT 6;
      CONTINUE;
    ELSIF sizes ? receivers[i] THEN
      sizes := sizes || jsonb_build_object(receivers[i], (sizes -> receivers[i])::bigint + 1);
    END IF;
    DELETE FROM processhub_sends WHERE caller = callers[i] AND number >= coalesce(lowest, 0) AND number < settleds[i];
    INSERT INTO processhub_sends VALUES (callers[i], numbers[i], settleds[i], now_us);
    INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent)
    VALUES (parts[i], receivers[i], tags[i], names[i], bodies[i], delays[i], now_us);
    RETURN NEXT 0;
  END LOOP;
END $$;

-- One more message than a page has; bodies beyond its bytes are left out.
CREATE FUNCTION processhub_inboxes(ids text[], parts bigint[], most bigint, bytes bigint)
RETURNS TABLE (at bigint, message processhub_messages) PLPGSQL AS $$
BEGIN
  RETURN QUERY SELECT t.n, ROW(m.part, m.receiver, m.number, m.tag, m.name,
      CASE WHEN m.before < bytes THEN m.body ELSE '' END, m.delay, m.sent, m.attempts, m.retry_at, m.error)::processhub_messages
  FROM unnest(ids, parts) WITH ORDINALITY t (id, part, n), LATERAL (
    SELECT *, sum(octet_length(body)) OVER (ORDER BY number ROWS UNBOUNDED PRECEDING) - octet_length(body) AS before
    FROM processhub_messages WHERE part = t.part AND receiver = t.id ORDER BY number LIMIT most + 1) m;
END $$;

CREATE FUNCTION processhub_receivers(selected text, after_part bigint, after_id text, most bigint)
RETURNS SETOF text PLPGSQL AS $$
DECLARE
  r record;
  skipped int;
BEGIN
  WHILE most > 0 LOOP
    SELECT part, receiver INTO r FROM processhub_messages WHERE (part, receiver) > (after_part, after_id)
    ORDER BY part, receiver LIMIT 1;
    EXIT WHEN NOT FOUND;
    skipped := position('1' IN substr(selected, r.part::int + 1)) - 1;
    EXIT WHEN skipped < 0;
    after_part := r.part + skipped;
    after_id := CASE WHEN skipped = 0 THEN r.receiver ELSE '' END;
    IF skipped = 0 THEN
      RETURN NEXT after_id;
      most := most - 1;
    END IF;
  END LOOP;
END $$;
)sql";

inline constexpr const char* kPostgresqlPurge = R"sql(
CREATE OR REPLACE FUNCTION processhub_purge(tombstone_age bigint, age bigint, most bigint, most_entries bigint,
  /*3 node_us bigint, */ OUT tombstones bigint, OUT more boolean) PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  n bigint;
  highest bigint;
  dropped bigint;
BEGIN
  WITH gone AS (DELETE FROM processhub_children WHERE ctid = ANY(ARRAY(SELECT ctid FROM processhub_children
      WHERE erased AND saved <= now_us - tombstone_age AND changed < (SELECT last FROM processhub_changes)
      ORDER BY changed LIMIT most FOR UPDATE SKIP LOCKED)) RETURNING uid),
    noted AS (INSERT INTO processhub_purged AS p
      SELECT substring(uid FROM '^(.*)#'), max(substring(uid FROM '\d+$')::bigint) FROM gone GROUP BY 1 ORDER BY 1
      ON CONFLICT (origin) DO UPDATE SET counter = greatest(p.counter, EXCLUDED.counter))
  SELECT count(*) INTO tombstones FROM gone;
  WITH entities AS (DELETE FROM processhub_entities WHERE ctid = ANY(ARRAY(SELECT ctid FROM processhub_entities e
      WHERE empty_since <= now_us - age AND NOT EXISTS (SELECT FROM processhub_leases l WHERE l.number = e.lease)
      LIMIT most FOR UPDATE SKIP LOCKED)) RETURNING newest_call),
    sends AS (DELETE FROM processhub_sends WHERE ctid = ANY(ARRAY(SELECT ctid FROM processhub_sends
      WHERE added <= now_us - age LIMIT most FOR UPDATE SKIP LOCKED)) RETURNING number)
  SELECT greatest((SELECT count(*) FROM entities), (SELECT count(*) FROM sends)),
    greatest((SELECT max(newest_call) FROM entities), (SELECT max(number) FROM sends), 0) INTO n, highest;
  /*3 PERFORM processhub_purge_counts(now_us - age);
  now_us := node_us;  -- call numbers follow the clocks of nodes */
  UPDATE processhub_counters SET value = least(highest, now_us) WHERE name = 'forgotten' AND value < least(highest, now_us);
  more := most IN (tombstones, n);
  -- One scan, because each new one would pass all sets that this transaction has deleted.
  FOR dropped IN SELECT number FROM processhub_entry_sets WHERE owner IS NULL FOR UPDATE SKIP LOCKED LOOP
    DELETE FROM processhub_entries WHERE ctid = ANY(ARRAY(SELECT ctid FROM processhub_entries WHERE entry_set = dropped
      LIMIT most_entries));
    GET DIAGNOSTICS n = ROW_COUNT;
    IF n < most_entries THEN DELETE FROM processhub_entry_sets WHERE number = dropped; END IF;
    most_entries := most_entries - n - 1;
    EXIT WHEN most_entries <= 0;
  END LOOP;
  more := more OR most_entries <= 0;
END $$;
)sql";

inline constexpr const char* kPostgresqlLackingRightsOfFormat2 = R"(
SELECT what || ' on processhub_' || name
FROM unnest(ARRAY['children', 'counters', 'leases', 'entities', 'messages', 'dead_letters', 'sends', 'entry_sets',
                  'entries', 'purged' /*3 , 'fences', 'delayed_messages', 'inbox_sizes' */]) name,
  unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) what
WHERE NOT has_table_privilege('processhub_' || name, what)
/*3 UNION ALL SELECT 'USAGE on processhub_messages_number_seq'
WHERE NOT has_sequence_privilege('processhub_messages_number_seq', 'USAGE') */
)";

}  // namespace processhub::store

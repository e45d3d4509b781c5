// What format 3 changes in PostgreSQL: its tables, and the functions that replace those of format 2.
// docs/internals/postgresql.md explains the layout.
//
// A plan may be made while its table is empty, so each statement leaves the planner one index and one order
// of joining. That is why joins compare with BETWEEN or ANY: with = the planner may walk a whole index.
#pragma once

namespace processhub::store {

/// Raise it with every change of a function below. A node whose role owns them replaces a lower revision.
inline constexpr int kPostgresqlRevision = 4;

/// Revision 3 has given these a last parameter with a default. Their earlier forms would make calls
/// ambiguous.
inline constexpr const char* kPostgresqlDropEarlierForms = R"sql(
DO $$ DECLARE earlier regprocedure; BEGIN
  FOR earlier IN SELECT oid FROM pg_proc WHERE pronargdefaults = 0 AND pg_function_is_visible(oid) AND
      proname IN ('processhub_commit_all', 'processhub_send_all', 'processhub_enqueue') LOOP
    EXECUTE 'DROP FUNCTION ' || earlier;
  END LOOP;
END $$;
)sql";

inline constexpr const char* kPostgresqlTablesOfFormat3 = R"sql(
LOCK TABLE processhub_entities IN EXCLUSIVE MODE;
ALTER TABLE processhub_messages ADD reply_to text, ADD stray boolean NOT NULL DEFAULT false, ADD delayed_as bigint;
ALTER TABLE processhub_dead_letters ADD reply_to text;
-- Expressions, so that the primary key cannot serve a poll.
CREATE INDEX processhub_polled_messages ON processhub_messages ((part::int), (receiver || '')) WHERE NOT stray;
CREATE INDEX processhub_stray_messages ON processhub_messages ((part::int), (receiver || '')) WHERE stray;
CREATE INDEX processhub_delivered_messages ON processhub_messages ((part::int), (receiver || ''), delayed_as)
  WHERE delayed_as IS NOT NULL;
CREATE TABLE processhub_delayed_messages (
  part bigint, receiver text COLLATE "C", number bigint, tag text NOT NULL, name text NOT NULL, body bytea NOT NULL,
  delay bigint NOT NULL, sent bigint NOT NULL, due bigint NOT NULL, reply_to text, PRIMARY KEY (part, receiver, number))
  WITH (vacuum_truncate = false);
CREATE INDEX processhub_due_messages ON processhub_delayed_messages (due, number) WHERE due > 0;
GRANT USAGE ON SEQUENCE processhub_messages_number_seq TO PUBLIC;  -- so that rights on the tables suffice
GRANT SELECT ON processhub_messages_number_seq, processhub_leases_number_seq, processhub_entry_sets_number_seq TO PUBLIC;
CREATE TABLE processhub_inbox_sizes (
  part bigint, receiver text COLLATE "C", slot int, counted bigint, waiting bigint NOT NULL, delayed bigint NOT NULL,
  PRIMARY KEY (part, receiver, slot, counted));
CREATE TABLE processhub_fences (lease bigint PRIMARY KEY, batch bigint NOT NULL);
CREATE TABLE processhub_keys (
  part bigint, receiver text COLLATE "C", kind int, caller text COLLATE "C", key bytea, request_hash bigint NOT NULL,
  outcome int NOT NULL, answer bytea, expires bigint NOT NULL, PRIMARY KEY (part, receiver, kind, caller, key));
CREATE INDEX processhub_expiring_keys ON processhub_keys (expires);
CREATE TABLE processhub_views (
  part bigint, id text COLLATE "C", type text COLLATE "C" NOT NULL, shape bigint NOT NULL, revision bigint NOT NULL,
  value jsonb NOT NULL, PRIMARY KEY (part, id)) WITH (fillfactor = 80);
CREATE INDEX processhub_views_by_type ON processhub_views (type, id);
INSERT INTO processhub_fences SELECT number, batch FROM processhub_leases;
INSERT INTO processhub_counters VALUES ('messages', 0, (SELECT count(*) FROM processhub_messages)),
  ('dead_letters', 0, (SELECT count(*) FROM processhub_dead_letters));
DROP FUNCTION processhub_commit, processhub_send, processhub_inboxes, processhub_receivers, processhub_purge;
UPDATE processhub_about SET value = '3' WHERE name = 'format';
)sql";

/// Their parameters and results are those of format 2. For a row that it has claimed, the last column of
/// processhub_activate is `newest_call`.
inline constexpr const char* kPostgresqlEntityFunctionsOfFormat3 = R"sql(
CREATE OR REPLACE FUNCTION processhub_fence(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint)
RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO processhub_fences AS f
  SELECT number, of_batch FROM processhub_leases WHERE number = of_lease AND node = of_node AND incarnation = of_incarnation
  ON CONFLICT (lease) DO UPDATE SET batch = of_batch WHERE f.batch <= of_batch;
  RETURN FOUND;
END $$;

CREATE OR REPLACE FUNCTION processhub_activate(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
                                               ids text[], parts bigint[], activations bigint[])
RETURNS TABLE (entity text, verdict int, was_lost boolean, number bigint, latest_record bytea, holder text,
               holder_incarnation bigint) PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  claimed bigint;
  inserted bigint := 0;
BEGIN
  IF NOT processhub_fence(of_lease, of_batch, of_node, of_incarnation) THEN RETURN; END IF;
  -- The insert would lock each of these rows before it updates it.
  RETURN QUERY UPDATE processhub_entities e SET lease = of_lease, activation = t.activation, lost = e.lost AND e.lease <> 0
    FROM (SELECT unnest(ids) id, unnest(activations) activation) t
    WHERE e.id BETWEEN t.id AND t.id AND (e.lease = 0 OR (e.lease, e.activation) = (of_lease, t.activation))
    RETURNING e.id, 0, e.lost, e.revision, e.record, NULL::text, e.newest_call;
  GET DIAGNOSTICS claimed = ROW_COUNT;
  IF claimed < cardinality(ids) THEN
    RETURN QUERY INSERT INTO processhub_entities AS e
      SELECT of_lease, t.activation, 0, 0, NULL, now_us, 0, t.part, false, t.id, NULL
      FROM unnest(ids, parts, activations) t (id, part, activation) WHERE claimed = 0 OR
        (SELECT (lease, activation) = (of_lease, t.activation) FROM processhub_entities WHERE id = t.id) IS NOT TRUE
    ON CONFLICT (id) DO UPDATE SET lease = of_lease, activation = EXCLUDED.activation, lost = e.lease NOT IN (0, of_lease)
    WHERE CASE e.lease WHEN of_lease THEN e.activation < EXCLUDED.activation
          ELSE NOT EXISTS (SELECT FROM processhub_leases l WHERE l.number = e.lease) END
    RETURNING e.id, 0, e.lost, e.revision, e.record, NULL::text, e.newest_call;
    GET DIAGNOSTICS inserted = ROW_COUNT;
  END IF;
  IF claimed + inserted < cardinality(ids) THEN
    RETURN QUERY SELECT t.id, 3, false, held.activation, NULL::bytea, held.node, held.incarnation
    FROM unnest(ids) t (id), LATERAL (SELECT e.activation, l.node, l.incarnation FROM processhub_entities e
      LEFT JOIN processhub_leases l ON l.number = e.lease WHERE e.id = t.id AND e.lease <> of_lease LIMIT 1) held;
  END IF;
  -- After the insert, which has waited for a purge of an old row.
  RETURN QUERY SELECT '', 0, false, value, NULL::bytea, NULL::text, NULL::bigint FROM processhub_counters
  WHERE name = 'forgotten' AND slot = 0;
END $$;

CREATE OR REPLACE FUNCTION processhub_release(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
                                              ids text[], parts bigint[], activations bigint[])
RETURNS SETOF boolean PLPGSQL AS $$
DECLARE
  unsaved text[];
BEGIN
  IF processhub_fence(of_lease, of_batch, of_node, of_incarnation) THEN
    WITH freed AS (UPDATE processhub_entities e SET lease = 0 FROM (SELECT unnest(ids) id, unnest(activations) activation) t
      WHERE e.id BETWEEN t.id AND t.id AND (e.lease, e.activation) = (of_lease, t.activation) RETURNING e.id, e.revision)
    SELECT array_agg(id) INTO unsaved FROM freed WHERE revision = 0;
    IF unsaved IS NOT NULL THEN DELETE FROM processhub_entities WHERE id = ANY(unsaved); END IF;
  END IF;
  RETURN QUERY SELECT (SELECT true FROM processhub_messages WHERE part = t.part AND receiver = t.id LIMIT 1) IS TRUE
  FROM unnest(ids, parts) t (id, part);
END $$;
)sql";

/// As kPostgresqlCommit. Entities are saved together, and the loop judges children and refused commits.
inline constexpr const char* kPostgresqlCommitOfFormat3 = R"sql(
CREATE OR REPLACE FUNCTION processhub_commit_all(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint,
  uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[],
  records bytea[], dues bigint[], empties bigint[], newest_calls bigint[],
  taken_of bigint[], taken_numbers bigint[], taken_tags text[],
  sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[],
  dropped_of bigint[], dropped_tables bigint[],
  entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[],
  discarded_of bigint[], discarded_below bigint[],
  sent_callers text[], sent_keys bytea[], sent_hashes bigint[], sent_retentions bigint[],
  key_of bigint[], key_callers text[], call_keys bytea[], hashes bigint[], retentions bigint[], outcomes bigint[], answers bytea[],
  view_of bigint[], view_types text[], shapes bigint[], views text[], origins text[] DEFAULT NULL)
RETURNS TABLE (at int, verdict int, latest_epoch bigint, latest_restarts bigint, latest_node text,
               latest_incarnation bigint) PLPGSQL AS $$
DECLARE
  has_lease boolean := of_lease <> 0 AND processhub_fence(of_lease, of_batch, of_node, of_incarnation);
  now_us bigint := processhub_now();
  applied boolean[] := array_fill(false, ARRAY[cardinality(ids)]);
  sets bigint[] := array_fill(0, ARRAY[cardinality(ids)]);
  missing bigint[] := '{}';
  stored bigint := 0;
  places int[];
  stops_sent_as bigint[];
  accepted boolean[];
  has_new_key boolean[];
  i int;
  n bigint;
  r record;
BEGIN
  IF cardinality(taken_of) > 0 THEN
    missing := ARRAY(SELECT t.of FROM (SELECT unnest(taken_of) of, unnest(taken_numbers) number, unnest(taken_tags) tag) t
      WHERE t.tag IS DISTINCT FROM (
        SELECT tag FROM processhub_messages WHERE part = parts[t.of] AND receiver = ids[t.of] AND number = t.number));
  END IF;
  FOR was_empty IN 0 .. 1 LOOP  -- an update does not return old values
    EXIT WHEN NOT has_lease OR true = ALL(applied);
    CONTINUE WHEN was_empty = 0 AND 1 = ALL(revisions);
    -- In the query of a FOR loop, each subscript would search its array.
    WITH changed AS (UPDATE processhub_entities e SET revision = revisions[t], record = records[t], saved = now_us,
        due = nullif(dues[t], 0), empty_since = nullif(empties[t] * now_us, 0), newest_call = newest_calls[t]
      FROM unnest(array_positions(applied, false)) t
      WHERE uids[t] = '' AND t <> ALL(missing) AND revisions[t] + was_empty > 1 AND e.id BETWEEN ids[t] AND ids[t] AND
        (e.lease, e.activation, e.revision + 1, (e.empty_since IS NOT NULL)::int) = (of_lease, epochs[t], revisions[t], was_empty)
      RETURNING t)
    SELECT ARRAY(TABLE changed) INTO places;
    FOREACH i IN ARRAY places LOOP
      applied[i] := true;
      stored := stored + was_empty - empties[i];
    END LOOP;
  END LOOP;
  FOREACH i IN ARRAY array_positions(applied, false) LOOP
    at := i; verdict := 0; latest_epoch := 0; latest_restarts := 0; latest_node := ''; latest_incarnation := 0;
    IF uids[i] = '' THEN
      SELECT revision INTO n FROM processhub_entities WHERE id = ids[i] AND lease = of_lease AND activation = epochs[i];
      verdict := CASE WHEN NOT FOUND OR NOT has_lease THEN 1 WHEN n <> revisions[i] THEN 5 ELSE 0 END;
    ELSE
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
    END IF;
    IF verdict <> 0 THEN RETURN NEXT; END IF;
  END LOOP;
  IF stored <> 0 THEN PERFORM processhub_add('entities', stored); END IF;

  FOR d IN 1 .. cardinality(discarded_of) LOOP  -- the message that causes a stop may have been delayed itself
    i := discarded_of[d];
    stops_sent_as[d] := coalesce((SELECT delayed_as FROM processhub_messages
      WHERE part = parts[i] AND receiver = ids[i] AND number = discarded_below[d]), discarded_below[d]);
  END LOOP;
  IF cardinality(taken_of) > 0 THEN
    DELETE FROM processhub_messages m USING (SELECT unnest(taken_of) of, unnest(taken_numbers) number) t
    WHERE applied[t.of] AND m.part = ANY(ARRAY[parts[t.of]]) AND m.receiver = ids[t.of] AND m.number = t.number;
    GET DIAGNOSTICS n = ROW_COUNT;
    IF n < cardinality(taken_of) THEN
      IF n < (SELECT count(DISTINCT t) FROM unnest(taken_of, taken_numbers) t (of, number) WHERE applied[t.of]) THEN
        RAISE serialization_failure USING MESSAGE = 'a message was dropped while its receiver took it';
      END IF;
    END IF;
  END IF;
  FOR d IN 1 .. cardinality(discarded_of) LOOP
    i := discarded_of[d];
    CONTINUE WHEN NOT applied[i];
    PERFORM processhub_drop_delayed(parts[i], ids[i], discarded_below[d]);
    CONTINUE WHEN discarded_below[d] = 9223372036854775807;  -- no sent message has caused the stop
    -- After the deletion above, which has waited for a session that was moving these messages.
    DELETE FROM processhub_messages WHERE part::int = parts[i] AND receiver || '' = ids[i] AND
      delayed_as < stops_sent_as[d] AND number + 0 > discarded_below[d];
  END LOOP;
  IF cardinality(sent_of) > 0 THEN
    accepted := ARRAY(SELECT applied[of] FROM unnest(sent_of) of);
    IF sent_keys IS NOT NULL THEN
      has_new_key := processhub_add_keys(accepted, sent_parts, receivers, sent_callers, sent_keys, sent_hashes,
                                         sent_retentions, now_us);
    END IF;
    FOR s IN 1 .. coalesce(cardinality(sent_keys), 0) LOOP
      CONTINUE WHEN NOT accepted[s] OR sent_keys[s] = '' OR has_new_key[s];
      n := processhub_check_key(sent_parts[s], receivers[s], sent_callers[s], sent_keys[s], sent_hashes[s],
                                now_us + sent_retentions[s], true);
      accepted[s] := n = 0;
      CONTINUE WHEN n <> 3;
      INSERT INTO processhub_dead_letters VALUES (sent_parts[s], receivers[s], nextval('processhub_messages_number_seq'),
        tags[s], names[s], bodies[s], 0, now_us, 0, 0, 'key_reused: its idempotency key was used for another message',
        nullif(origins[s], ''));
    END LOOP;
    PERFORM processhub_enqueue(accepted, sent_parts, receivers, tags, names, bodies, delays, origins);
  END IF;
  IF cardinality(key_of) > 0 THEN
    INSERT INTO processhub_keys SELECT parts[key_of[k]], ids[key_of[k]], 0, key_callers[k], call_keys[k], hashes[k],
      outcomes[k], answers[k], now_us + retentions[k] FROM generate_series(1, cardinality(key_of)) k WHERE applied[key_of[k]]
    ON CONFLICT (part, receiver, kind, caller, key) DO UPDATE SET request_hash = EXCLUDED.request_hash,
      outcome = EXCLUDED.outcome, answer = EXCLUDED.answer, expires = EXCLUDED.expires;
  END IF;
  IF cardinality(view_of) > 0 THEN
    INSERT INTO processhub_views SELECT parts[view_of[v]], ids[view_of[v]], view_types[v], shapes[v], revisions[view_of[v]],
      views[v]::jsonb FROM generate_series(1, cardinality(view_of)) v WHERE applied[view_of[v]] AND views[v] <> ''
    ON CONFLICT (part, id) DO UPDATE SET type = EXCLUDED.type, shape = EXCLUDED.shape, revision = EXCLUDED.revision,
      value = EXCLUDED.value;
    PERFORM processhub_drop_views(array_agg(parts[view_of[v]]), array_agg(ids[view_of[v]]))
    FROM unnest(array_positions(views, '')) v WHERE applied[view_of[v]] HAVING count(*) > 0;
  END IF;

  FOR d IN 1 .. cardinality(dropped_of) LOOP
    i := dropped_of[d];
    CONTINUE WHEN NOT applied[i];
    SELECT number INTO n FROM processhub_entry_sets WHERE owner = ids[i] AND of_entity = (uids[i] = '');
    IF dropped_tables[d] = 0 THEN  -- all of them
      UPDATE processhub_entry_sets SET owner = NULL WHERE number = n;
    ELSE
      DELETE FROM processhub_entries WHERE entry_set = n AND table_number = dropped_tables[d];
    END IF;
  END LOOP;
  IF cardinality(entry_of) = 0 THEN RETURN; END IF;
  FOR i, n IN SELECT t.at, (SELECT number FROM processhub_entry_sets WHERE owner = t.id AND of_entity = (t.uid = ''))
      FROM unnest(ids, uids) WITH ORDINALITY t (id, uid, at) WHERE applied[t.at] AND (t.at IN (SELECT unnest(entry_of))) IS TRUE LOOP
    IF n IS NULL THEN
      INSERT INTO processhub_entry_sets VALUES (DEFAULT, ids[i], uids[i] = '') RETURNING number INTO n;
    END IF;
    sets[i] := n;
  END LOOP;
  INSERT INTO processhub_entries SELECT sets[e.of], e.table_number, e.key, e.value
  FROM (SELECT unnest(entry_of) of, unnest(entry_tables) table_number, unnest(keys) AS key, unnest(entry_values) AS value) e
  WHERE applied[e.of] AND e.value IS NOT NULL
  ON CONFLICT (entry_set, table_number, key) DO UPDATE SET value = EXCLUDED.value;
  FOREACH i IN ARRAY array_positions(entry_values, NULL) LOOP
    DELETE FROM processhub_entries WHERE entry_set = sets[entry_of[i]] AND table_number = entry_tables[i] AND key = keys[i];
  END LOOP;
END $$;
)sql";

inline constexpr const char* kPostgresqlMessageFunctionsOfFormat3 = R"sql(
CREATE OR REPLACE FUNCTION processhub_enqueue(accepted boolean[], parts bigint[], receivers text[], tags text[],
  names text[], bodies bytea[], delays bigint[], origins text[] DEFAULT NULL) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  now_us bigint := processhub_now();
BEGIN
  IF 0 = ALL(delays) THEN
    INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent, reply_to)
    SELECT parts[i], receivers[i], tags[i], names[i], bodies[i], 0, now_us, nullif(origins[i], '')
    FROM unnest(array_positions(accepted, true)) i;
    RETURN;
  END IF;
  WITH m AS (SELECT parts[i] AS part, receivers[i] AS receiver, nextval('processhub_messages_number_seq') AS number,
               tags[i] AS tag, names[i] AS name, bodies[i] AS body, delays[i] AS delay, now_us AS sent,
               nullif(origins[i], '') AS reply_to FROM unnest(array_positions(accepted, true)) i),
    later AS (INSERT INTO processhub_delayed_messages (part, receiver, number, tag, name, body, delay, sent, reply_to, due)
      SELECT *, sent + least(delay, 1::bigint << 62) FROM m WHERE delay <> 0)
  INSERT INTO processhub_messages (part, receiver, number, tag, name, body, delay, sent, reply_to)
  OVERRIDING SYSTEM VALUE SELECT * FROM m WHERE delay = 0;
END $$;

-- An outcome for each message, as a number, or 100 for a repeat of its key.
CREATE OR REPLACE FUNCTION processhub_send_all(callers bigint[], numbers bigint[], settleds bigint[], limits bigint[],
  parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[],
  key_callers text[], keys bytea[], hashes bigint[], retentions bigint[], origins text[] DEFAULT NULL)
RETURNS SETOF int PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  accepted boolean[] := array_fill(false, ARRAY[cardinality(callers)]);
  waiting bigint[];  -- both by `inbox`
  delayed bigint[];
  inbox int;
  has_new_key boolean[];
  verdict int;
  i int;
  known record;
  size record;
BEGIN
  PERFORM pg_advisory_xact_lock(c) FROM (SELECT DISTINCT c FROM unnest(callers) c ORDER BY c) sorted;
  IF keys IS NOT NULL THEN
    has_new_key := processhub_add_keys(NULL, parts, receivers, key_callers, keys, hashes, retentions, now_us);
  END IF;
  FOR i, inbox IN SELECT n, min(n) OVER (PARTITION BY id COLLATE "C") FROM unnest(receivers) WITH ORDINALITY t (id, n) ORDER BY n LOOP
    SELECT EXISTS (SELECT FROM processhub_sends WHERE caller = callers[i] AND number = numbers[i]) AS is_done,
      coalesce((SELECT settled FROM processhub_sends WHERE caller = callers[i] ORDER BY number DESC LIMIT 1), 0) AS settled,
      value AS forgotten INTO known FROM processhub_counters WHERE name = 'forgotten' AND slot = 0;
    IF waiting[inbox] IS NULL AND NOT known.is_done THEN
      size := processhub_inbox_size(parts[i], receivers[i]);
      waiting[inbox] := size.waits; delayed[inbox] := size.delays;
    END IF;
    verdict := CASE WHEN known.is_done THEN 0 WHEN numbers[i] < known.settled OR numbers[i] <= known.forgotten THEN 4
      WHEN waiting[inbox] + delayed[inbox] * (delays[i] <> 0)::int < limits[i] THEN 0 ELSE 6 END;
    IF keys[i] <> '' AND NOT has_new_key[i] AND NOT known.is_done THEN
      verdict := coalesce(nullif(processhub_check_key(parts[i], receivers[i], key_callers[i], keys[i], hashes[i],
                                                      now_us + retentions[i], verdict = 0), 0), verdict);
    END IF;
    accepted[i] := verdict = 0 AND NOT known.is_done;
    IF has_new_key[i] AND NOT accepted[i] THEN
      DELETE FROM processhub_keys WHERE (part, receiver, kind, caller, key) = (parts[i], receivers[i], 1, key_callers[i], keys[i]);
    END IF;
    RETURN NEXT verdict;
    CONTINUE WHEN NOT accepted[i];
    IF delays[i] = 0 THEN waiting[inbox] := waiting[inbox] + 1; ELSE delayed[inbox] := delayed[inbox] + 1; END IF;
    IF known.settled < settleds[i] THEN
      DELETE FROM processhub_sends WHERE caller = callers[i] AND number >= known.settled AND number < settleds[i];
    END IF;
    INSERT INTO processhub_sends VALUES (callers[i], numbers[i], settleds[i], now_us);
  END LOOP;
  PERFORM processhub_enqueue(accepted, parts, receivers, tags, names, bodies, delays, origins);
END $$;

CREATE OR REPLACE FUNCTION processhub_drop_delayed(of_part bigint, id text, below bigint) RETURNS void PLPGSQL AS $$
BEGIN
  DELETE FROM processhub_delayed_messages WHERE part = of_part AND receiver = id AND number < below;
END $$;

-- The receivers, and a last row with the µs until the next message is due. A message that another session has
-- locked holds up the later ones of its receiver.
CREATE OR REPLACE FUNCTION processhub_deliver(selected text, most bigint, bytes bigint, ahead bigint)
RETURNS TABLE (id text, wait bigint) PLPGSQL AS $$
DECLARE
  now_us bigint := processhub_now();
  mask bytea := selected;
  held text[] := '{}';  -- receivers with a locked message
  receivers text[] := '{}';
  room bigint := most;
  last_due bigint := 0;
  last_number bigint := 0;
  r record;
BEGIN
  LOOP
    WITH page AS MATERIALIZED (
        SELECT part, receiver, number, due, octet_length(body) AS size, EXISTS (SELECT FROM processhub_delayed_messages
          WHERE (part, receiver, number) = (d.part, d.receiver, d.number) FOR UPDATE SKIP LOCKED) AS is_free
        FROM processhub_delayed_messages d WHERE due > 0 AND due <= now_us AND (due, number) > (last_due, last_number) AND
          get_byte(mask, part::int) = ascii('1') AND receiver NOT IN (SELECT unnest(held))
        ORDER BY due, number LIMIT most),
      moved AS (DELETE FROM processhub_delayed_messages m USING (
          SELECT *, count(*) OVER earlier <= room AND sum(size) OVER earlier - size < bytes AS fits
          FROM (SELECT *, bool_and(is_free) OVER (PARTITION BY receiver ORDER BY due, number) AS may_move FROM page) p
          WHERE may_move WINDOW earlier AS (ORDER BY due, number)) t
        WHERE fits AND m.part = ANY(ARRAY[t.part]) AND m.receiver = t.receiver AND m.number = t.number RETURNING m.*, size),
      added AS (INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent, reply_to, delayed_as)
        SELECT part, receiver, tag, name, body, 0, now_us, reply_to, number FROM moved ORDER BY due, number)
    SELECT array_agg(receiver) AS ids, count(*) AS n, coalesce(sum(size), 0) AS size,
      ARRAY(SELECT DISTINCT receiver FROM page WHERE NOT is_free) AS locked, (SELECT max(ARRAY[due, number]) FROM page) AS upto
    INTO r FROM moved;
    receivers := receivers || r.ids; held := held || r.locked;
    room := room - r.n; bytes := bytes - r.size;
    EXIT WHEN cardinality(r.locked) = 0 OR room = 0 OR bytes <= 0;
    last_due := r.upto[1]; last_number := r.upto[2];
  END LOOP;
  RETURN QUERY SELECT DISTINCT unnest(receivers) COLLATE "C", NULL::bigint ORDER BY 1;
  RETURN QUERY SELECT '', (SELECT greatest(due - now_us, 0) FROM processhub_delayed_messages
    WHERE due > 0 AND due <= now_us + ahead AND get_byte(mask, part::int) = ascii('1') AND
      receiver NOT IN (SELECT unnest(held)) ORDER BY due LIMIT 1);
END $$;
)sql";

/// An inbox is a stray if its first message is marked. The others are marked only to hide them from the poll.
inline constexpr const char* kPostgresqlStrayFunctions = R"sql(
CREATE OR REPLACE FUNCTION processhub_mark_head(of_part bigint, id text, mark boolean) RETURNS boolean PLPGSQL AS $$
DECLARE
  head record;
BEGIN
  SELECT number, stray INTO head FROM processhub_messages WHERE part = of_part AND receiver = id ORDER BY number LIMIT 1;
  IF NOT FOUND OR head.stray = mark THEN RETURN false; END IF;
  UPDATE processhub_messages SET stray = mark WHERE part = of_part AND receiver = id AND number = (SELECT number
    FROM processhub_messages WHERE part = of_part AND receiver = id AND number = head.number FOR NO KEY UPDATE SKIP LOCKED);
  RETURN FOUND;
END $$;

CREATE OR REPLACE FUNCTION processhub_mark_strays(ids text[], parts bigint[], mark boolean) RETURNS SETOF text PLPGSQL AS $$
BEGIN
  FOR i IN 1 .. cardinality(ids) LOOP
    CONTINUE WHEN mark AND EXISTS (SELECT FROM processhub_children WHERE id = ids[i] AND NOT erased);
    IF processhub_mark_head(parts[i], ids[i], mark) THEN RETURN NEXT ids[i]; END IF;
  END LOOP;
END $$;

CREATE OR REPLACE FUNCTION processhub_receivers(selected text, after_part bigint, after_id text, most bigint, strays boolean)
RETURNS SETOF text PLPGSQL AS $$
DECLARE
  to_hide int := 2000;  -- messages, in one poll
  skipped int;
  n bigint;
BEGIN
  WHILE most > 0 LOOP
    IF strays THEN
      SELECT part, receiver INTO after_part, after_id FROM processhub_messages
      WHERE stray AND (part::int, receiver || '') > (after_part::int, after_id) ORDER BY part::int, receiver || '' LIMIT 1;
    ELSE
      SELECT part, receiver INTO after_part, after_id FROM processhub_messages
      WHERE NOT stray AND (part::int, receiver || '') > (after_part::int, after_id) ORDER BY part::int, receiver || '' LIMIT 1;
    END IF;
    EXIT WHEN NOT FOUND;
    skipped := position('1' IN substr(selected, after_part::int + 1)) - 1;
    EXIT WHEN skipped < 0;
    IF skipped > 0 THEN
      after_part := after_part + skipped;
      after_id := '';
    ELSIF strays = coalesce((SELECT stray FROM processhub_messages WHERE part = after_part AND receiver = after_id
                             ORDER BY number LIMIT 1), strays) THEN
      RETURN NEXT after_id;
      most := most - 1;
    ELSIF NOT strays THEN
      FOR n IN SELECT number FROM processhub_messages WHERE NOT stray AND part::int = after_part AND receiver || '' = after_id
          LIMIT to_hide FOR NO KEY UPDATE SKIP LOCKED LOOP
        UPDATE processhub_messages SET stray = true WHERE part = after_part AND receiver = after_id AND number = n;
        to_hide := to_hide - 1;
      END LOOP;
    END IF;
  END LOOP;
END $$;
)sql";

}  // namespace processhub::store

-- Stored by hubd of commit 118ef141. Never changed: later versions have to open it.
SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE FUNCTION public.processhub_activate(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, ids text[], parts bigint[], activations bigint[]) RETURNS TABLE(entity text, verdict integer, was_lost boolean, number bigint, latest_record bytea, holder text, holder_incarnation bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_add(counter text, amount bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO processhub_counters AS c VALUES (counter, pg_backend_pid(), amount)
  ON CONFLICT (name, slot) DO UPDATE SET value = c.value + amount;
END $$;
CREATE FUNCTION public.processhub_add_keys(wanted boolean[], parts bigint[], ids text[], callers text[], names bytea[], hashes bigint[], retentions bigint[], now_us bigint) RETURNS boolean[]
    LANGUAGE plpgsql
    AS $$
DECLARE
  added boolean[] := array_fill(false, ARRAY[cardinality(ids)]);
  k record;
BEGIN
  FOR k IN SELECT * FROM unnest(ids, callers, names) WITH ORDINALITY t (id, caller, name, n)
      WHERE name <> '' AND wanted[n] IS NOT FALSE ORDER BY id COLLATE "C", caller COLLATE "C", name, n LOOP
    INSERT INTO processhub_keys VALUES (parts[k.n], k.id, 1, k.caller, k.name, hashes[k.n], 0, '', now_us + retentions[k.n])
    ON CONFLICT (part, receiver, kind, caller, key) DO NOTHING;
    added[k.n] := FOUND;
  END LOOP;
  RETURN added;
END $$;
CREATE FUNCTION public.processhub_check_key(of_part bigint, id text, of_caller text, name bytea, hash bigint, until bigint, adds boolean) RETURNS integer
    LANGUAGE plpgsql
    AS $$
DECLARE
  known bigint;
BEGIN
  LOOP
    INSERT INTO processhub_keys SELECT of_part, id, 1, of_caller, name, hash, 0, '', until WHERE adds
    ON CONFLICT (part, receiver, kind, caller, key) DO NOTHING;
    EXIT WHEN FOUND;
    SELECT request_hash INTO known FROM processhub_keys
    WHERE (part, receiver, kind, caller, key) = (of_part, id, 1, of_caller, name);
    EXIT WHEN FOUND OR NOT adds;
  END LOOP;
  RETURN CASE WHEN known IS NULL THEN 0 WHEN known = hash THEN 100 ELSE 3 END;
END $$;
CREATE FUNCTION public.processhub_commit(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[], records bytea[], dues bigint[], empties bigint[], newest_calls bigint[], taken_of bigint[], taken_numbers bigint[], taken_tags text[], sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], dropped_of bigint[], dropped_tables bigint[], entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[], discarded_of bigint[], discarded_below bigint[]) RETURNS TABLE(at integer, verdict integer, latest_epoch bigint, latest_restarts bigint, latest_node text, latest_incarnation bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $_$
BEGIN
  RETURN QUERY SELECT * FROM processhub_commit_all($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16,
    $17, $18, $19, $20, $21, $22, $23, $24, $25, $26, $27, $28, $29, $30, $31, $32,
    NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
END $_$;
COMMENT ON FUNCTION public.processhub_commit(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[], records bytea[], dues bigint[], empties bigint[], newest_calls bigint[], taken_of bigint[], taken_numbers bigint[], taken_tags text[], sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], dropped_of bigint[], dropped_tables bigint[], entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[], discarded_of bigint[], discarded_below bigint[]) IS 'rules 4';
CREATE FUNCTION public.processhub_commit_all(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[], records bytea[], dues bigint[], empties bigint[], newest_calls bigint[], taken_of bigint[], taken_numbers bigint[], taken_tags text[], sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], dropped_of bigint[], dropped_tables bigint[], entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[], discarded_of bigint[], discarded_below bigint[], sent_callers text[], sent_keys bytea[], sent_hashes bigint[], sent_retentions bigint[], key_of bigint[], key_callers text[], call_keys bytea[], hashes bigint[], retentions bigint[], outcomes bigint[], answers bytea[], view_of bigint[], view_types text[], shapes bigint[], views text[], origins text[] DEFAULT NULL::text[]) RETURNS TABLE(at integer, verdict integer, latest_epoch bigint, latest_restarts bigint, latest_node text, latest_incarnation bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_count_messages() RETURNS trigger
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
DECLARE
  counter text := TG_ARGV[0];
  sign int := TG_ARGV[1];
  n bigint := (SELECT count(*) FROM changed);
BEGIN
  -- pg_restore has no search path, and restores the counts itself.
  IF n = 0 OR NOT pg_table_is_visible(TG_RELID) THEN RETURN NULL; END IF;
  PERFORM processhub_add(counter, sign * n);
  IF counter = 'dead_letters' THEN RETURN NULL; END IF;
  IF EXISTS (SELECT FROM processhub_inbox_sizes) THEN
    INSERT INTO processhub_inbox_sizes AS s
    SELECT c.part, c.receiver, pg_backend_pid(), counted, size * (counter = 'messages')::int, size * (counter <> 'messages')::int
    FROM (SELECT part, receiver, sign * count(*) AS size FROM changed GROUP BY 1, 2) c, LATERAL (
      SELECT counted FROM processhub_inbox_sizes WHERE part = c.part AND receiver = c.receiver AND slot = 0 OFFSET 0) base
    ON CONFLICT (part, receiver, slot, counted)
    DO UPDATE SET waiting = s.waiting + EXCLUDED.waiting, delayed = s.delayed + EXCLUDED.delayed;
  END IF;
  IF counter = 'messages' AND sign < 0 THEN
    PERFORM processhub_mark_head(c.part, c.receiver, false) FROM (SELECT DISTINCT part, receiver FROM changed) c
    WHERE EXISTS (SELECT FROM processhub_messages WHERE stray) AND
      (SELECT true FROM processhub_messages WHERE stray AND part::int = c.part AND receiver || '' = c.receiver LIMIT 1);
  END IF;
  RETURN NULL;
END $$;
CREATE FUNCTION public.processhub_deliver(selected text, most bigint, bytes bigint, ahead bigint) RETURNS TABLE(id text, wait bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_drop_delayed(of_part bigint, id text, below bigint) RETURNS void
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
BEGIN
  DELETE FROM processhub_delayed_messages WHERE part = of_part AND receiver = id AND number < below;
END $$;
CREATE FUNCTION public.processhub_drop_views(parts bigint[], ids text[]) RETURNS void
    LANGUAGE plpgsql
    AS $_$
BEGIN
  EXECUTE 'DELETE FROM processhub_views v USING unnest($1, $2) t (part, id) WHERE v.part = ANY(ARRAY[t.part]) AND v.id = t.id'
  USING parts, ids;
END $_$;
CREATE FUNCTION public.processhub_enqueue(accepted boolean[], parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], origins text[] DEFAULT NULL::text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.processhub_expire(low text, high text, most bigint, age bigint, node_us bigint, OUT examined bigint, OUT last_id text, OUT expired bigint) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
DECLARE
  now_us bigint := processhub_now();
  parts bigint[] := '{}';
  ids text[] := '{}';
  r record;
BEGIN
  examined := 0;
  FOR r IN SELECT id, part, lease, revision, saved, due FROM processhub_entities
      WHERE id > low AND id < high AND empty_since IS NULL ORDER BY id LIMIT most LOOP
    examined := examined + 1; last_id := r.id;
    CONTINUE WHEN r.saved > now_us - age OR r.due IS NOT NULL;
    CONTINUE WHEN EXISTS (SELECT FROM processhub_leases WHERE number = r.lease) OR
      EXISTS (SELECT FROM processhub_messages WHERE part = r.part AND receiver = r.id) OR
      EXISTS (SELECT FROM processhub_delayed_messages WHERE part = r.part AND receiver = r.id) OR
      EXISTS (SELECT FROM processhub_dead_letters WHERE part = r.part AND receiver = r.id);
    PERFORM FROM processhub_entities WHERE id = r.id AND (lease, revision) = (r.lease, r.revision) AND empty_since IS NULL
    FOR NO KEY UPDATE SKIP LOCKED;
    CONTINUE WHEN NOT FOUND;
    UPDATE processhub_entities SET record = NULL, empty_since = now_us,
      newest_call = coalesce(nullif(newest_call, 0), greatest(node_us - (now_us - saved), 0)) WHERE id = r.id;
    UPDATE processhub_entry_sets SET owner = NULL WHERE owner = r.id AND of_entity;
    parts := parts || r.part::bigint; ids := ids || r.id;
  END LOOP;
  expired := cardinality(ids);
  IF expired > 0 THEN PERFORM processhub_drop_views(parts, ids), processhub_add('entities', -expired); END IF;
END $$;
CREATE FUNCTION public.processhub_fence(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO processhub_fences AS f
  SELECT number, of_batch FROM processhub_leases WHERE number = of_lease AND node = of_node AND incarnation = of_incarnation
  ON CONFLICT (lease) DO UPDATE SET batch = of_batch WHERE f.batch <= of_batch;
  RETURN FOUND;
END $$;
CREATE FUNCTION public.processhub_inbox_size(of_part bigint, id text, OUT waits bigint, OUT delays bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  large CONSTANT int := 32;
  is_stable boolean;
BEGIN
  SELECT (SELECT count(*) FROM (SELECT FROM processhub_messages WHERE part = of_part AND receiver = id LIMIT large) m),
    (SELECT count(*) FROM (SELECT FROM processhub_delayed_messages WHERE part = of_part AND receiver = id LIMIT large) m)
  INTO waits, delays;
  IF waits < large AND delays < large THEN RETURN; END IF;
  SELECT sum(waiting), sum(delayed) INTO waits, delays FROM processhub_inbox_sizes WHERE part = of_part AND receiver = id
  GROUP BY counted HAVING min(slot) = 0 ORDER BY counted DESC LIMIT 1;
  IF FOUND THEN RETURN; END IF;
  -- A commit that is taking messages now would not subtract them.
  SELECT EXISTS (SELECT FROM processhub_messages WHERE part = of_part AND receiver = id AND number = head.number
                 FOR KEY SHARE SKIP LOCKED) INTO is_stable
  FROM (SELECT number FROM processhub_messages WHERE part = of_part AND receiver = id ORDER BY number LIMIT 1) head;
  SELECT (SELECT count(*) FROM processhub_messages WHERE part = of_part AND receiver = id),
    (SELECT count(*) FROM processhub_delayed_messages WHERE part = of_part AND receiver = id) INTO waits, delays;
  IF is_stable IS NOT FALSE THEN
    INSERT INTO processhub_inbox_sizes VALUES (of_part, id, 0, processhub_now(), waits, delays) ON CONFLICT DO NOTHING;
  END IF;
END $$;
CREATE FUNCTION public.processhub_judge(kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[], incarnations bigint[], revisions bigint[], format integer, format_3 integer) RETURNS TABLE(at integer, verdict integer, latest_epoch bigint, latest_restarts bigint, latest_node text, latest_incarnation bigint, latest_revision bigint, latest_record bytea)
    LANGUAGE plpgsql
    AS $_$
DECLARE
  r processhub_children;
  n bigint := 0;
  now_us bigint := (extract(epoch FROM clock_timestamp()) * 1000000)::bigint;
BEGIN
  IF kinds && ARRAY['claim', 'erase', 'reset'] THEN
    SELECT last INTO n FROM processhub_changes FOR UPDATE;
  END IF;
  PERFORM set_config('lock_timeout', '100ms', true);
  PERFORM 1 FROM processhub_children c WHERE c.uid = ANY(uids) ORDER BY c.uid FOR NO KEY UPDATE;
  FOR i IN 1 .. array_length(kinds, 1) LOOP
    at := i; verdict := 0; latest_epoch := 0; latest_restarts := 0; latest_node := ''; latest_incarnation := 0;
    latest_revision := 0; latest_record := NULL;
    SELECT * INTO r FROM processhub_children c
      WHERE CASE WHEN kinds[i] = 'reset' THEN c.id = ids[i] AND NOT c.erased ELSE c.uid = uids[i] END;
    IF kinds[i] = 'save' THEN
      IF r.uid IS NULL OR r.erased OR (r.epoch, r.restarts, r.node, r.incarnation)
          < (epochs[i], restart_counts[i], nodes[i] COLLATE "C", incarnations[i]) THEN
        verdict := 2;
      ELSIF (epochs[i], restart_counts[i], nodes[i] COLLATE "C", incarnations[i], revisions[i])
            < (r.epoch, r.restarts, r.node, r.incarnation, r.revision) THEN
        verdict := 1;
      ELSE
        UPDATE processhub_children c SET revision = revisions[i], record = texts[i], saved = now_us WHERE c.uid = uids[i];
      END IF;
    ELSIF kinds[i] = 'claim' THEN
      IF r.uid IS NULL THEN
         IF EXISTS (SELECT FROM processhub_purged p WHERE p.origin = substring(uids[i] FROM '^(.*)#') AND
            p.counter >= substring(uids[i] FROM '\d+$')::bigint) THEN
          verdict := 2;
        ELSIF EXISTS (SELECT 1 FROM processhub_children c WHERE c.id = ids[i] AND NOT c.erased) THEN
          verdict := 3;
        ELSE
          n := n + 1;
          INSERT INTO processhub_children VALUES (uids[i], ids[i], texts[i], epochs[i], restart_counts[i], nodes[i],
                                                  incarnations[i], 0, NULL, NULL, n, false);
           PERFORM processhub_mark_head(revisions[i], ids[i], false); 
        END IF;
      ELSIF r.erased THEN
        verdict := 2;
      ELSIF (epochs[i], restart_counts[i], nodes[i] COLLATE "C", incarnations[i])
            < (r.epoch, r.restarts, r.node, r.incarnation) THEN
        verdict := 1;
      ELSE
        latest_revision := r.revision;
        latest_record := r.record;
        IF (epochs[i], restart_counts[i], nodes[i], incarnations[i])
           IS DISTINCT FROM (r.epoch, r.restarts, r.node, r.incarnation) THEN
          n := n + 1;
          UPDATE processhub_children c SET epoch = epochs[i], restarts = restart_counts[i], node = nodes[i],
            incarnation = incarnations[i], changed = n WHERE c.uid = uids[i];
        END IF;
      END IF;
    ELSIF kinds[i] = 'erase' THEN
      IF r.uid IS NULL THEN
        n := n + 1;
        INSERT INTO processhub_children VALUES (uids[i], ids[i], texts[i], 0, 0, '', 0, 0, NULL, now_us, n, true);
      ELSIF NOT r.erased THEN
        n := n + 1;
        UPDATE processhub_children c SET erased = true, record = NULL, saved = now_us, changed = n WHERE c.uid = uids[i];
         UPDATE processhub_entry_sets SET owner = NULL WHERE owner = r.id AND NOT of_entity; 
         PERFORM processhub_drop_delayed(revisions[i], r.id, 9223372036854775807);
        EXECUTE 'DELETE FROM processhub_views WHERE part = $1 AND id = $2' USING revisions[i], r.id; 
      END IF;
    ELSIF kinds[i] = 'edit' THEN
      UPDATE processhub_children c SET spec = texts[i] WHERE c.uid = uids[i] AND NOT c.erased;
    ELSIF r.uid IS NULL THEN  -- reset
      verdict := 4;
    ELSIF uids[i] <> '' AND (r.uid <> uids[i] OR r.epoch <> epochs[i]) THEN
      verdict := 1;
    ELSE
      n := n + 1;
      UPDATE processhub_children c SET record = NULL, epoch = c.epoch + 1, restarts = 0, node = '', incarnation = 0,
        changed = n WHERE c.uid = r.uid;
       UPDATE processhub_entry_sets SET owner = NULL WHERE owner = r.id AND NOT of_entity; 
       PERFORM processhub_drop_delayed(revisions[i], r.id, 9223372036854775807);
      EXECUTE 'DELETE FROM processhub_views WHERE part = $1 AND id = $2' USING revisions[i], r.id; 
    END IF;
    IF verdict = 1 THEN
      latest_epoch := r.epoch; latest_restarts := r.restarts; latest_node := r.node;
      latest_incarnation := r.incarnation;
    END IF;
    RETURN NEXT;
  END LOOP;
  IF kinds && ARRAY['claim', 'erase', 'reset'] THEN
    UPDATE processhub_changes SET last = n;
  END IF;
END
$_$;
COMMENT ON FUNCTION public.processhub_judge(kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[], incarnations bigint[], revisions bigint[], format integer, format_3 integer) IS 'rules 4';
CREATE FUNCTION public.processhub_keep_lease(ended bigint[], of_lease bigint, of_node text, of_incarnation bigint, lease_time bigint) RETURNS TABLE(own boolean, lease bigint, holder text, holder_incarnation bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_mark_head(of_part bigint, id text, mark boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
DECLARE
  head record;
BEGIN
  SELECT number, stray INTO head FROM processhub_messages WHERE part = of_part AND receiver = id ORDER BY number LIMIT 1;
  IF NOT FOUND OR head.stray = mark THEN RETURN false; END IF;
  UPDATE processhub_messages SET stray = mark WHERE part = of_part AND receiver = id AND number = (SELECT number
    FROM processhub_messages WHERE part = of_part AND receiver = id AND number = head.number FOR NO KEY UPDATE SKIP LOCKED);
  RETURN FOUND;
END $$;
CREATE FUNCTION public.processhub_mark_strays(ids text[], parts bigint[], mark boolean) RETURNS SETOF text
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
BEGIN
  FOR i IN 1 .. cardinality(ids) LOOP
    CONTINUE WHEN mark AND EXISTS (SELECT FROM processhub_children WHERE id = ids[i] AND NOT erased);
    IF processhub_mark_head(parts[i], ids[i], mark) THEN RETURN NEXT ids[i]; END IF;
  END LOOP;
END $$;
CREATE FUNCTION public.processhub_now() RETURNS bigint
    LANGUAGE sql
    AS $$SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint$$;
CREATE FUNCTION public.processhub_purge(tombstone_age bigint, age bigint, most bigint, most_entries bigint, node_us bigint, OUT tombstones bigint, OUT more boolean) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $_$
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
   PERFORM processhub_purge_counts(now_us - age);
  now_us := node_us;  -- call numbers follow the clocks of nodes 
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
END $_$;
CREATE FUNCTION public.processhub_purge_counts(counted_by bigint) RETURNS void
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
DECLARE
  r record;
BEGIN
  FOR r IN SELECT * FROM processhub_inbox_sizes s WHERE CASE slot WHEN 0 THEN counted <= counted_by ELSE NOT EXISTS (
      SELECT FROM processhub_inbox_sizes WHERE (part, receiver, slot, counted) = (s.part, s.receiver, 0, s.counted)) END
      FOR UPDATE SKIP LOCKED LOOP
    DELETE FROM processhub_inbox_sizes WHERE (part, receiver, slot, counted) = (r.part, r.receiver, r.slot, r.counted);
  END LOOP;
  FOR r IN SELECT * FROM processhub_counters WHERE slot <> 0 AND slot NOT IN (SELECT pid FROM pg_stat_activity)
      FOR UPDATE SKIP LOCKED LOOP
    DELETE FROM processhub_counters WHERE name = r.name AND slot = r.slot;
    PERFORM processhub_add(r.name, r.value);
  END LOOP;
  DELETE FROM processhub_fences WHERE lease = ANY(ARRAY(SELECT lease FROM processhub_fences
    WHERE lease NOT IN (SELECT number FROM processhub_leases) FOR UPDATE SKIP LOCKED));
END $$;
CREATE FUNCTION public.processhub_read_keys(parts bigint[], ids text[], callers text[], names bytea[]) RETURNS TABLE(at integer, hash bigint, code integer, body bytea, until bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
BEGIN
  RETURN QUERY SELECT i, k.* FROM generate_series(1, cardinality(ids)) i, LATERAL (
    SELECT request_hash, outcome, answer, expires FROM processhub_keys
    WHERE (part, receiver, kind, caller, key) = (parts[i], ids[i], 0, callers[i], names[i]) LIMIT 1) k;
END $$;
CREATE FUNCTION public.processhub_receivers(selected text, after_part bigint, after_id text, most bigint, strays boolean) RETURNS SETOF text
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_release(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, ids text[], parts bigint[], activations bigint[]) RETURNS SETOF boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_reset_count() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF NOT pg_table_is_visible(TG_RELID) THEN RETURN NULL; END IF;
  PERFORM processhub_add(name, -sum(value)::bigint) FROM processhub_counters WHERE name = TG_ARGV[0] GROUP BY name;
  DELETE FROM processhub_inbox_sizes WHERE slot = 0 AND (part, receiver, counted) IN (
    SELECT part, receiver, counted FROM processhub_inbox_sizes WHERE slot = 0 FOR UPDATE SKIP LOCKED);
  RETURN NULL;
END $$;
CREATE FUNCTION public.processhub_send(callers bigint[], numbers bigint[], settleds bigint[], limits bigint[], parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], format_3 integer) RETURNS SETOF integer
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $_$
BEGIN
  RETURN QUERY SELECT processhub_send_all($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, NULL, NULL, NULL, NULL);
END $_$;
CREATE FUNCTION public.processhub_send_all(callers bigint[], numbers bigint[], settleds bigint[], limits bigint[], parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], key_callers text[], keys bytea[], hashes bigint[], retentions bigint[], origins text[] DEFAULT NULL::text[]) RETURNS SETOF integer
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_write(uids text[], records bytea[], epochs bigint[], restart_counts bigint[], revisions bigint[], of_node text, of_incarnation bigint, format integer, format_3 integer) RETURNS SETOF bigint
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
DECLARE
  now_us bigint := (extract(epoch FROM clock_timestamp()) * 1000000)::bigint;
  written bigint;
BEGIN
  UPDATE processhub_children c SET revision = n.revision, record = n.record, saved = now_us
  FROM (SELECT unnest(uids) uid, unnest(records) record, unnest(epochs) epoch,  -- in FROM they would be copied
               unnest(restart_counts) restarts, unnest(revisions) revision) n
  WHERE c.uid BETWEEN n.uid AND n.uid AND c.erased::int = 0 AND  -- with = or NOT it may walk a whole index
    (c.epoch, c.restarts, c.node, c.incarnation) = (n.epoch, n.restarts, of_node, of_incarnation) AND
    c.revision <= n.revision;
  GET DIAGNOSTICS written = ROW_COUNT;
  IF written < cardinality(uids) THEN
    RETURN QUERY
      SELECT n.place
      FROM unnest(uids, epochs, restart_counts, revisions) WITH ORDINALITY n (uid, epoch, restarts, revision, place)
      WHERE NOT EXISTS (SELECT FROM processhub_children c WHERE c.uid BETWEEN n.uid AND n.uid AND
        (c.epoch, c.restarts, c.node, c.incarnation, c.revision, c.saved)
        = (n.epoch, n.restarts, of_node, of_incarnation, n.revision, now_us));
  END IF;
END
$$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE public.processhub_about (
    name text NOT NULL,
    value text NOT NULL
);
CREATE TABLE public.processhub_changes (
    last bigint NOT NULL
);
ALTER TABLE ONLY public.processhub_changes REPLICA IDENTITY FULL;
CREATE TABLE public.processhub_children (
    uid text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    spec bytea NOT NULL,
    epoch bigint NOT NULL,
    restarts bigint NOT NULL,
    node text NOT NULL COLLATE pg_catalog."C",
    incarnation bigint NOT NULL,
    revision bigint NOT NULL,
    record bytea,
    saved bigint,
    changed bigint NOT NULL,
    erased boolean NOT NULL
)
WITH (fillfactor='50');
ALTER TABLE ONLY public.processhub_children ALTER COLUMN record SET STORAGE EXTERNAL;
CREATE TABLE public.processhub_counters (
    name text NOT NULL,
    slot integer NOT NULL,
    value bigint NOT NULL
);
CREATE TABLE public.processhub_dead_letters (
    part bigint NOT NULL,
    receiver text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    tag text NOT NULL,
    name text NOT NULL,
    body bytea NOT NULL,
    delay bigint NOT NULL,
    sent bigint NOT NULL,
    attempts bigint NOT NULL,
    retry_at bigint NOT NULL,
    error text NOT NULL,
    reply_to text
);
CREATE TABLE public.processhub_delayed_messages (
    part bigint NOT NULL,
    receiver text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    tag text NOT NULL,
    name text NOT NULL,
    body bytea NOT NULL,
    delay bigint NOT NULL,
    sent bigint NOT NULL,
    due bigint NOT NULL,
    reply_to text
)
WITH (vacuum_truncate='false');
CREATE TABLE public.processhub_entities (
    lease bigint NOT NULL,
    activation bigint NOT NULL,
    revision bigint NOT NULL,
    saved bigint NOT NULL,
    due bigint,
    empty_since bigint,
    newest_call bigint NOT NULL,
    part smallint NOT NULL,
    lost boolean NOT NULL,
    id text NOT NULL COLLATE pg_catalog."C",
    record bytea
)
WITH (fillfactor='80');
ALTER TABLE ONLY public.processhub_entities ALTER COLUMN record SET STORAGE EXTERNAL;
CREATE TABLE public.processhub_entries (
    entry_set bigint NOT NULL,
    table_number bigint NOT NULL,
    key bytea NOT NULL,
    value bytea NOT NULL
);
CREATE TABLE public.processhub_entry_sets (
    number bigint NOT NULL,
    owner text COLLATE pg_catalog."C",
    of_entity boolean NOT NULL
);
ALTER TABLE public.processhub_entry_sets ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.processhub_entry_sets_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.processhub_fences (
    lease bigint NOT NULL,
    batch bigint NOT NULL
);
CREATE TABLE public.processhub_inbox_sizes (
    part bigint NOT NULL,
    receiver text NOT NULL COLLATE pg_catalog."C",
    slot integer NOT NULL,
    counted bigint NOT NULL,
    waiting bigint NOT NULL,
    delayed bigint NOT NULL
);
CREATE TABLE public.processhub_keys (
    part bigint NOT NULL,
    receiver text NOT NULL COLLATE pg_catalog."C",
    kind integer NOT NULL,
    caller text NOT NULL COLLATE pg_catalog."C",
    key bytea NOT NULL,
    request_hash bigint NOT NULL,
    outcome integer NOT NULL,
    answer bytea,
    expires bigint NOT NULL
);
CREATE TABLE public.processhub_leases (
    number bigint NOT NULL,
    node text NOT NULL COLLATE pg_catalog."C",
    incarnation bigint NOT NULL,
    renewed bigint NOT NULL,
    batch bigint NOT NULL
);
ALTER TABLE public.processhub_leases ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.processhub_leases_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.processhub_messages (
    part bigint NOT NULL,
    receiver text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    tag text NOT NULL,
    name text NOT NULL,
    body bytea NOT NULL,
    delay bigint NOT NULL,
    sent bigint NOT NULL,
    attempts bigint DEFAULT 0 NOT NULL,
    retry_at bigint DEFAULT 0 NOT NULL,
    error text DEFAULT ''::text NOT NULL,
    reply_to text,
    stray boolean DEFAULT false NOT NULL,
    delayed_as bigint
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='0', vacuum_truncate='false');
ALTER TABLE public.processhub_messages ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.processhub_messages_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.processhub_nodes (
    node text NOT NULL COLLATE pg_catalog."C",
    incarnation bigint NOT NULL,
    heard bigint NOT NULL
);
CREATE TABLE public.processhub_purged (
    origin text NOT NULL COLLATE pg_catalog."C",
    counter bigint NOT NULL
);
CREATE TABLE public.processhub_sends (
    caller bigint NOT NULL,
    number bigint NOT NULL,
    settled bigint NOT NULL,
    added bigint NOT NULL
);
CREATE TABLE public.processhub_views (
    part bigint NOT NULL,
    id text NOT NULL COLLATE pg_catalog."C",
    type text NOT NULL COLLATE pg_catalog."C",
    shape bigint NOT NULL,
    revision bigint NOT NULL,
    value jsonb NOT NULL
)
WITH (fillfactor='80');
INSERT INTO public.processhub_about VALUES ('hub_id', 'default');
INSERT INTO public.processhub_about VALUES ('store', '232617a554e6258f');
INSERT INTO public.processhub_about VALUES ('format', '3');
INSERT INTO public.processhub_changes VALUES (6);
INSERT INTO public.processhub_children VALUES ('a/1577836805902987#1', 'diary', '\x949292a161cf00059b08c254528b01dc0011a56469617279a56469617279d92682a56d6f74746f82a66e756d62657200a474657874a66f6620616461a56f776e6572a3616461000092a57368656c66a133a3726564c0c0c0a090c0a0c2c2c3910000007068760000000000000001', 1, 0, 'a', 1577836805902987, 6, '\x96d93982a66c617465737482a66e756d62657201a474657874a77772697474656ea3616c6c9182a66e756d62657201a474657874a77772697474656e9493cf1357b2a2403285eacf00059b08c25eaae99194cf00059b08c25eaae9c300a1c093cf3d17e7214befa702cf00059b08c25f8a689194cf00059b08c25f8a68c300a1c393cf7b57c05c0ce46e5dcf00059b08c25da33e9194cf00059b08c25da33ec300a1c093cff17da45f6147681acf00059b08c25c7ccb9194cf00059b08c25c7ccbc300a1c0009297a764697374616e74cf0010cf377a225069a57772697465d934929303a764697374616e7481a970682e6669656c647392a66e756d626572a47465787481a970682e6669656c647391a47061676500cf5d4f2b71f66d390ba097a76f766572647565cf00059b0998f15b81a57772697465d934929302a76f76657264756581a970682e6669656c647392a66e756d626572a47465787481a970682e6669656c647391a47061676500cf5d4f2b71f66d390aa09192cf5d4f2b71f66d390900cfacf7864e04191b34', 1577836806654141, 2, false);
INSERT INTO public.processhub_children VALUES ('a/1577836805902987#2', 'annex', '\x959292a161cf00059b08c254528b02dc0011a5616e6e6578a56469617279d93e93a3626f629300a66f6620626f6281a970682e6669656c647392a66e756d626572a47465787481a970682e6669656c647392a56f776e6572a56d6f74746f000090a0c0c0c0a090c0a56469617279c2c2c3910000cf146596f255c7fb9c', 1, 0, 'a', 1577836805902987, 2, '\x96d93982a66c617465737482a66e756d62657204a474657874a7616e6e65786564a3616c6c9182a66e756d62657204a474657874a7616e6e657865649193cfea498e88099dbfd5cf00059b08c2608a119194cf00059b08c2608a11c300a1c000909192cf40aeba4a24e875d100cf3990e776a2aab3eb', 1577836806709500, 3, false);
INSERT INTO public.processhub_children VALUES ('a/1577836805902987#3', 'gone', '\x949292a161cf00059b08c254528b03dc0011a4676f6e65a56469617279a0000090a0c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836805902987, 1, NULL, 1577836806831335, 5, true);
INSERT INTO public.processhub_children VALUES ('a/1577836805902987#4', 'safe', '\x949292a161cf00059b08c254528b04dc0011a473616665a76163636f756e74a0000090a0c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836805902987, 3, '\x9ebc82a8626f6f6b696e677302a563656e747392a870682e7461626c65019293cf699bb664adf7edadcf00059b08c2655d3d9194cf00059b08c2655d3dc300b282a8626f6f6b696e677302a563656e74731593cfe84accd3a56c32dbcf00059b08c26499429194cf00059b08c2649942c300b282a8626f6f6b696e677301a563656e74730100909192cf39d02f4c86eaea6600cf3f8ce349e8ae430d90cffe374184dbbba200c2cf41b63fec6ae5c9fd01cfc6a4b10bab3a5cc5cf49ea3ea8299e2030cfb17590a76503e2e7', 1577836807025925, 6, false);
INSERT INTO public.processhub_counters VALUES ('forgotten', 0, 0);
INSERT INTO public.processhub_counters VALUES ('import', 0, 0);
INSERT INTO public.processhub_counters VALUES ('messages', 0, 0);
INSERT INTO public.processhub_counters VALUES ('dead_letters', 0, 0);
INSERT INTO public.processhub_counters VALUES ('delayed_messages', 13350, 4);
INSERT INTO public.processhub_counters VALUES ('dead_letters', 13350, 1);
INSERT INTO public.processhub_counters VALUES ('entities', 13350, 11);
INSERT INTO public.processhub_counters VALUES ('messages', 13350, 5);
INSERT INTO public.processhub_dead_letters VALUES (872, 'account/ada', 8, '13843757748193935754-1577836807492403', 'book', '\x81a563656e747307', 0, 1577836807497153, 1, 1577836808506821, 'the item is empty', NULL);
INSERT INTO public.processhub_delayed_messages VALUES (417, 'absent', 4, '16282076633194263392-1577836807289916', 'book', '\x82a563656e7473cd0fa0a46974656da76f766572647565', 3600000000, 1577836807295587, 1577840407295587, NULL);
INSERT INTO public.processhub_delayed_messages VALUES (417, 'absent', 5, '9562407918600756631-1577836807353947', 'book', '\x82a563656e7473cdc350a46974656da764697374616e74', 3153600000000000, 1577836807355477, 4731436807355477, NULL);
INSERT INTO public.processhub_delayed_messages VALUES (984, 'account/delayed', 6, '4328571338831124343-1577836807397378', 'book', '\x82a563656e7473cd0fa0a46974656da76f766572647565', 3600000000, 1577836807398858, 1577840407398858, NULL);
INSERT INTO public.processhub_delayed_messages VALUES (984, 'account/delayed', 7, '11870004763647018535-1577836807446017', 'book', '\x82a563656e7473cdc350a46974656da764697374616e74', 3153600000000000, 1577836807450708, 4731436807450708, NULL);
INSERT INTO public.processhub_entities VALUES (0, 5, 2, 1577836807158131, NULL, NULL, 1577836807152589, 872, false, 'account/ada', '\x9ebc82a8626f6f6b696e677302a563656e747392a870682e7461626c65019293cf09094ad3d86bda1acf00059b08c26659ce9194cf00059b08c26659cec300b282a8626f6f6b696e677301a563656e74730193cf206943d8baede2a6cf00059b08c26763cd9194cf00059b08c26763cdc300b282a8626f6f6b696e677302a563656e74731500909192cfd0be28303dd0f0ad00cf13a0594c2821480090cfbc9816ee0f3b96b6c2cfdf6aabc50872273701cf126ff4923ee44f8ecf49ea3ea8299e2030cf2e9b6d7919d29a88');
INSERT INTO public.processhub_entities VALUES (0, 7, 5, 1577836807913535, 4733532007907172, NULL, 1577836807827224, 239, false, 'trip/ended', '\x9eda0141de0014a673746174757303a473746570a0a776657273696f6e01a372756ed9206635363539633865306261653832656638343634646166643637626665386565a773746172746564cf00059b08c271bcafa5656e646564cf00059b08c272e764a5696e70757483aa726573745f686f75727300a56775696465a0a57261636573c2a66f757470757483a9626f6f6b65645f696e05a472657374a5736c657074a8617070726f76616ca3616461a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e00a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c01a5737465707392a870682e7461626c6502a77369676e616c7392a870682e7461626c6500af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a09293cf4b50eba38ddc8d3ecf00059b08c271af189194cf00059b08c271af18c300d92483a9626f6f6b65645f696e05a472657374a5736c657074a8617070726f76616ca361646193cff091420979cbf5d1cf00059b08c27029fd9194cf00059b08c27029fdc300a1c0009197ab70682e776f726b666c6f77cf0010d11f4ddd3f64a770682e77616b65a000cfb7ba7298530ea1aca09192cfb7ba7298530ea1aa00cfade31c2d33d62c8b90cf7c069e9ce5661476c2cf2afd68a36b4c671d02cf93abdc5afc251ae0cf49219d451e64ec0acfc0259aa25a9e5838');
INSERT INTO public.processhub_entities VALUES (0, 9, 6, 1577836808689867, NULL, NULL, 0, 168, false, 'account/fees', '\x9ebc82a8626f6f6b696e677306a563656e747392a870682e7461626c65019000909192cfdcdab1f376b61e5000cfa6d4a98be3a6caeb90cf24d27dd37c0cc7ddc2cf245b50679275defe01cf5e4f7339e516b5d6cf49ea3ea8299e2030cf44fef8f4e278fc19');
INSERT INTO public.processhub_entities VALUES (0, 6, 2, 1577836807683106, NULL, NULL, 1577836807608773, 72, false, 'account/keys', '\x9ebc82a8626f6f6b696e677302a563656e747392a870682e7461626c65019193cf10833dbb7ad50df7cf00059b08c26e59c59194cf00059b08c26e59c5c300b282a8626f6f6b696e677301a563656e74730100909192cf092b8f29c88063c300cf3f5bdca66ae53f4e90cf2e4cbb3922cf4c6dc2cfc00b9a89883d771201cf345ae05e92144d30cf49ea3ea8299e2030cf24d6066967a160b4');
INSERT INTO public.processhub_entities VALUES (0, 10, 6, 1577836808714377, NULL, NULL, 0, 243, false, 'account/tips', '\x9ebc82a8626f6f6b696e677306a563656e747392a870682e7461626c65019000909192cfe74669c09039557300cfbeead5b87e4f97c690cfa70569ce5ca5646cc2cfa86ac92f4c0a7a2901cfd3b44cb7b2f1428ecf49ea3ea8299e2030cf3f38700e8698c3ba');
INSERT INTO public.processhub_entities VALUES (0, 8, 1, 1577836807787236, 4733532007786612, NULL, 1577836807776359, 394, false, 'trip/early', '\x9ed9dbde0014a673746174757300a473746570a0a776657273696f6e00a372756ea0a77374617274656400a5656e646564cf00059b08c2711074a5696e707574c0a66f7574707574c0a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e00a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c01a5737465707392a870682e7461626c6500a77369676e616c7392a870682e7461626c6501af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a09193cf90e348fa09b9114bcf00059b08c270e8679194cf00059b08c270e867c300a1c0009197ab70682e776f726b666c6f77cf0010d11f4ddb6874a770682e77616b65a000cfcc78b77e34a7f787a09192cfcc78b77e34a7f78600cf6764020e5484b71090cfd31837a5ad07e880c2cf889aa8799f7561d201cf53d7c41c531e39ffcf49219d451e64ec0acf4067c5d93aa774b9');
INSERT INTO public.processhub_entities VALUES (0, 12, 4, 1577836808243073, 1577840408162255, NULL, 1577836808236714, 75, false, 'trip/overdue', '\x9eda011ade0014a673746174757301a473746570a472657374a776657273696f6e01a372756ed9203236366532303636316662646166396539313866343039313031343332636264a773746172746564cf00059b08c2765a70a5656e64656400a5696e70757483aa726573745f686f75727301a56775696465a0a57261636573c2a66f7574707574c0a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e00a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c01a5737465707392a870682e7461626c6501a77369676e616c7392a870682e7461626c6502af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a09193cf8190b93aa88ced8ccf00059b08c277eeaa9194cf00059b08c277eeaac300a1c0009197ab70682e776f726b666c6f77cf00059b09990a6fcfa770682e77616b65a000cfe47caa037b4b6537a09192cfe47caa037b4b653600cf27aca7a71322ff5c90cfc6b9850c59ce55e6c2cf8e46e8c08032114902cf84d9f5d3ecb337b6cf49219d451e64ec0acff361d43722efdd70');
INSERT INTO public.processhub_entities VALUES (0, 11, 4, 1577836808037274, NULL, NULL, 0, 745, false, 'trip/waiting', '\x9eda011ede0014a673746174757301a473746570a8617070726f76616ca776657273696f6e01a372756ed9203233666563363735373739653064393664613265333064306332623332643366a773746172746564cf00059b08c2742dafa5656e64656400a5696e70757483aa726573745f686f75727300a56775696465a0a57261636573c2a66f7574707574c0a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e00a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c00a5737465707392a870682e7461626c6501a77369676e616c7392a870682e7461626c6500af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a09000909192cf5aaa3f303b4ded6400cff0ad161c7c8a1ba590cfa1a5b0867b50c096c2cf3180727af9af4ad901cfa64ab0b1fb8159b4cf49219d451e64ec0acff2ec9d02f621f3f8');
INSERT INTO public.processhub_entities VALUES (0, 14, 4, 1577836808535291, NULL, NULL, 1577836808533738, 810, false, 'trip/cancelled', '\x9eda011fde0014a673746174757301a473746570a468697265a776657273696f6e01a372756ed9206432343638393131396137333962376136383634326137396464666238646234a773746172746564cf00059b08c27b3d2ea5656e64656400a5696e70757483aa726573745f686f75727301a56775696465a56775696465a57261636573c2a66f7574707574c0a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e02a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c00a5737465707392a870682e7461626c6501a77369676e616c7392a870682e7461626c6500af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a09193cf8eaeb36a06dfa3bfcf00059b08c27c76ea9194cf00059b08c27c76eac300a1c000909192cf926b6649f3a64ac600cf97d7aa3567f681a090cfd46bf7539eff6e4fc2cf149aec8583bc57b001cfacaa19293e96333ccf49219d451e64ec0acf54aa90f252e42331');
INSERT INTO public.processhub_entities VALUES (0, 13, 3, 1577836808334809, 4731436808334272, NULL, 0, 508, false, 'trip/distant', '\x9eda011ede0014a673746174757301a473746570a472657374a776657273696f6e01a372756ed9203630613937643963623939663234366639346437323539303235666564363838a773746172746564cf00059b08c2790d8ea5656e64656400a5696e70757483aa726573745f686f757273ce000d5de0a56775696465a0a57261636573c2a66f7574707574c0a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e00a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c00a5737465707392a870682e7461626c6501a77369676e616c7392a870682e7461626c6500af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a090009197ab70682e776f726b666c6f77cf0010cf377a3cebc0a770682e77616b65a000cf80ed11fab3d2b5e7a09192cf80ed11fab3d2b5e600cf4e65aece33b364e490cf19750f7057e59c6ec2cf8ed04bf2b8a50ab501cf454e3108dc7520b8cf49219d451e64ec0acf692dfa7b7596d886');
INSERT INTO public.processhub_entities VALUES (0, 15, 4, 1577836808913566, NULL, NULL, 1577836808903410, 791, false, 'trip/raced', '\x9eda011fde0014a673746174757301a473746570a468697265a776657273696f6e01a372756ed9203738643565396363623136313566363138353336626564646634323232333661a773746172746564cf00059b08c27e6888a5656e64656400a5696e70757483aa726573745f686f75727301a56775696465a56775696465a57261636573c3a66f7574707574c0a56572726f72c0a5626c6f636bc0ac63616e63656c6c6174696f6e02a77761697465727390ab7472616365706172656e74a0aa74726163657374617465a0ab6c6173745f7369676e616c00a5737465707392a870682e7461626c6501a77369676e616c7392a870682e7461626c6500af6561726c6965725f63616e63656c7300a663616c6c6572c0ab7374617475735f74657874a09193cfbf9c891de5508df8cf00059b08c2821af29194cf00059b08c2821af2c300a1c000909192cfb2be3224fb06a1a600cf44947e6c20ddfd7c90cf13303a4b631213c5c2cf5fc350295a45243301cf46851d1ccf3aec2dcf49219d451e64ec0acfb69c9b4ba7b8da5b');
INSERT INTO public.processhub_entries VALUES (1, 1, '\xa3746561', '\x01');
INSERT INTO public.processhub_entries VALUES (1, 1, '\xa36a7567', '\x14');
INSERT INTO public.processhub_entries VALUES (2, 1, '\xa3746561', '\x01');
INSERT INTO public.processhub_entries VALUES (2, 1, '\xa36a7567', '\x14');
INSERT INTO public.processhub_entries VALUES (3, 1, '\xa3746561', '\x01');
INSERT INTO public.processhub_entries VALUES (3, 1, '\xa36a7567', '\x14');
INSERT INTO public.processhub_entries VALUES (5, 1, '\x92a7617070726f766501', '\x83a576616c756581a26279a3616461a761727269766564cf00059b08c271106da663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x01', '\x8da46e616d65a4626f6f6ba46b696e6400a470656572a0a5626567616ecf00059b08c271bcfba3647565c0a5656e646564cf00059b08c271e545a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756505a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (6, 1, '\xa5656e646564', '\x0a');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x02', '\x8da46e616d65a3706179a46b696e6401a470656572ac6163636f756e742f66656573a5626567616ecf00059b08c271e5c4a3647565c0a5656e646564cf00059b08c272a06fa86661696c7572657300ac6c6173745f6661696c757265a0a576616c756582a8626f6f6b696e677301a563656e74730aa56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c27229fba67369676e616c00a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x03', '\x8da46e616d65a3746970a46b696e6402a470656572ac6163636f756e742f74697073a5626567616ecf00059b08c272a0e3a3647565c0a5656e646564cf00059b08c272a0eaa86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x04', '\x8da46e616d65a9646570617274757265a46b696e6405a470656572a0a5626567616ecf00059b08c272a0f2a3647565c0a5656e646564cf00059b08c272a0f9a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf15e59a378fc4c19aa56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x05', '\x8da46e616d65a473656174a46b696e6406a470656572a0a5626567616ecf00059b08c272a110a3647565c0a5656e646564cf00059b08c272a11da86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cfaf8000af3edca934a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (7, 1, '\xa5656e646564', '\x0a');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x06', '\x8da46e616d65a472657374a46b696e6403a470656572a0a5626567616ecf00059b08c272a142a3647565cf00059b08c272a142a5656e646564cf00059b08c272e6e2a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (4, 2, '\x07', '\x8da46e616d65a8617070726f76616ca46b696e6404a470656572a7617070726f7665a5626567616ecf00059b08c272e71da3647565c0a5656e646564cf00059b08c272e731a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756581a26279a3616461a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c2705122a67369676e616c01a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x01', '\x8da46e616d65a4626f6f6ba46b696e6400a470656572a0a5626567616ecf00059b08c2742df6a3647565c0a5656e646564cf00059b08c27458dea86661696c7572657300ac6c6173745f6661696c757265a0a576616c756505a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (6, 1, '\xa777616974696e67', '\x0a');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x02', '\x8da46e616d65a3706179a46b696e6401a470656572ac6163636f756e742f66656573a5626567616ecf00059b08c2745948a3647565c0a5656e646564cf00059b08c274b799a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756582a8626f6f6b696e677302a563656e747314a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c2749a74a67369676e616c00a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x03', '\x8da46e616d65a3746970a46b696e6402a470656572ac6163636f756e742f74697073a5626567616ecf00059b08c274b7fba3647565c0a5656e646564cf00059b08c274b801a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x04', '\x8da46e616d65a9646570617274757265a46b696e6405a470656572a0a5626567616ecf00059b08c274b809a3647565c0a5656e646564cf00059b08c274b80fa86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf15e59a3797eef229a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x05', '\x8da46e616d65a473656174a46b696e6406a470656572a0a5626567616ecf00059b08c274b826a3647565c0a5656e646564cf00059b08c274b839a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf71f45b16ddc2e8faa56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (7, 1, '\xa777616974696e67', '\x0a');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x06', '\x8da46e616d65a472657374a46b696e6403a470656572a0a5626567616ecf00059b08c274b84ca3647565cf00059b08c274b84ca5656e646564cf00059b08c274dc07a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (8, 1, '\x07', '\x8da46e616d65a8617070726f76616ca46b696e6404a470656572a7617070726f7665a5626567616ecf00059b08c274dc25a3647565c0a5656e646564c0a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (9, 1, '\x01', '\x8da46e616d65a4626f6f6ba46b696e6400a470656572a0a5626567616ecf00059b08c2765ac1a3647565c0a5656e646564cf00059b08c2766a17a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756505a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (6, 1, '\xa76f766572647565', '\x0a');
INSERT INTO public.processhub_entries VALUES (9, 1, '\x02', '\x8da46e616d65a3706179a46b696e6401a470656572ac6163636f756e742f66656573a5626567616ecf00059b08c2766a6da3647565c0a5656e646564cf00059b08c276cb1da86661696c7572657300ac6c6173745f6661696c757265a0a576616c756582a8626f6f6b696e677303a563656e74731ea56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c276a4eda67369676e616c00a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (9, 1, '\x03', '\x8da46e616d65a3746970a46b696e6402a470656572ac6163636f756e742f74697073a5626567616ecf00059b08c276cb82a3647565c0a5656e646564cf00059b08c276cb89a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (9, 1, '\x04', '\x8da46e616d65a9646570617274757265a46b696e6405a470656572a0a5626567616ecf00059b08c276cb90a3647565c0a5656e646564cf00059b08c276cb96a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf15e59a37a00b3840a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (9, 1, '\x05', '\x8da46e616d65a473656174a46b696e6406a470656572a0a5626567616ecf00059b08c276cbaca3647565c0a5656e646564cf00059b08c276cbb8a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf23dc8e806523f434a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (9, 1, '\x06', '\x8da46e616d65a472657374a46b696e6403a470656572a0a5626567616ecf00059b08c276cbcfa3647565cf00059b09990a6fcfa5656e646564c0a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (7, 1, '\xa76f766572647565', '\x0a');
INSERT INTO public.processhub_entries VALUES (9, 2, '\x92a7617070726f766501', '\x83a576616c756581a26279a3616461a761727269766564cf00059b08c2780300a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (10, 1, '\x01', '\x8da46e616d65a4626f6f6ba46b696e6400a470656572a0a5626567616ecf00059b08c2790de8a3647565c0a5656e646564cf00059b08c2793878a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756505a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (6, 1, '\xa764697374616e74', '\x0a');
INSERT INTO public.processhub_entries VALUES (10, 1, '\x02', '\x8da46e616d65a3706179a46b696e6401a470656572ac6163636f756e742f66656573a5626567616ecf00059b08c27938fca3647565c0a5656e646564cf00059b08c2796b04a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756582a8626f6f6b696e677304a563656e747328a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c27950eca67369676e616c00a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (10, 1, '\x03', '\x8da46e616d65a3746970a46b696e6402a470656572ac6163636f756e742f74697073a5626567616ecf00059b08c2796b6da3647565c0a5656e646564cf00059b08c2796b73a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (10, 1, '\x04', '\x8da46e616d65a9646570617274757265a46b696e6405a470656572a0a5626567616ecf00059b08c2796b7ba3647565c0a5656e646564cf00059b08c2796b80a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf15e59a37aa4be410a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (10, 1, '\x05', '\x8da46e616d65a473656174a46b696e6406a470656572a0a5626567616ecf00059b08c2796b9aa3647565c0a5656e646564cf00059b08c2796ba7a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf63f774b4b9e50766a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (10, 1, '\x06', '\x8da46e616d65a472657374a46b696e6403a470656572a0a5626567616ecf00059b08c2796bc0a3647565cf0010cf377a3cebc0a5656e646564c0a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (7, 1, '\xa764697374616e74', '\x0a');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x01', '\x8da46e616d65a4626f6f6ba46b696e6400a470656572a0a5626567616ecf00059b08c27b3d7aa3647565c0a5656e646564cf00059b08c27b5b84a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756505a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (6, 1, '\xa963616e63656c6c6564', '\x0a');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x02', '\x8da46e616d65a3706179a46b696e6401a470656572ac6163636f756e742f66656573a5626567616ecf00059b08c27b5be5a3647565c0a5656e646564cf00059b08c27b7ca6a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756582a8626f6f6b696e677305a563656e747332a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c27b7136a67369676e616c00a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x03', '\x8da46e616d65a3746970a46b696e6402a470656572ac6163636f756e742f74697073a5626567616ecf00059b08c27b7ce7a3647565c0a5656e646564cf00059b08c27b7ceaa86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x04', '\x8da46e616d65a9646570617274757265a46b696e6405a470656572a0a5626567616ecf00059b08c27b7cf0a3647565c0a5656e646564cf00059b08c27b7cf3a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf15e59a37b26010e4a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x05', '\x8da46e616d65a473656174a46b696e6406a470656572a0a5626567616ecf00059b08c27b7d03a3647565c0a5656e646564cf00059b08c27b7d0ba86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cff3262b8d884172e8a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (7, 1, '\xa963616e63656c6c6564', '\x0a');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x06', '\x8da46e616d65a472657374a46b696e6403a470656572a0a5626567616ecf00059b08c27b7d1ba3647565cf00059b09990f211ba5656e646564cf00059b08c27c79fca86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f7284a4636f646501a76d657373616765ba74686520776f726b666c6f77207761732063616e63656c6c6564a8616e737765726564c2a6726561736f6ea963616e63656c6c6564aa756e66696e697368656400a663616e63656c00a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (11, 1, '\x07', '\x8da46e616d65a468697265a46b696e6401a470656572a56775696465a5626567616ecf00059b08c27c7a6ca3647565c0a5656e646564c0a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x01', '\x8da46e616d65a4626f6f6ba46b696e6400a470656572a0a5626567616ecf00059b08c27e68c0a3647565c0a5656e646564cf00059b08c27e87f4a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756505a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (6, 1, '\xa57261636564', '\x0a');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x02', '\x8da46e616d65a3706179a46b696e6401a470656572ac6163636f756e742f66656573a5626567616ecf00059b08c27e8851a3647565c0a5656e646564cf00059b08c27ef9cba86661696c7572657300ac6c6173745f6661696c757265a0a576616c756582a8626f6f6b696e677306a563656e74733ca56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616c83a26174cf00059b08c27edaf9a67369676e616c00a663616c6c6572c0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x03', '\x8da46e616d65a3746970a46b696e6402a470656572ac6163636f756e742f74697073a5626567616ecf00059b08c27efa1da3647565c0a5656e646564cf00059b08c27efa20a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x04', '\x8da46e616d65a9646570617274757265a46b696e6405a470656572a0a5626567616ecf00059b08c27efa26a3647565c0a5656e646564cf00059b08c27efa2aa86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf15e59a37c0012dd0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x05', '\x8da46e616d65a473656174a46b696e6406a470656572a0a5626567616ecf00059b08c27efa3ba3647565c0a5656e646564cf00059b08c27efa42a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565cf7ee301bf6043c12da56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x07', '\x8da46e616d65a472616365a46b696e6408a470656572a0a5626567616ecf00059b08c27efa56a3647565c0a5656e646564cf00059b08c27efa5ea86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (7, 1, '\xa57261636564', '\x0a');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x06', '\x8da46e616d65a472657374a46b696e6403a470656572a0a5626567616ecf00059b08c27efa52a3647565cf00059b0999129e52a5656e646564cf00059b08c2821e53a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f7284a4636f646501a76d657373616765ba74686520776f726b666c6f77207761732063616e63656c6c6564a8616e737765726564c2a6726561736f6ea963616e63656c6c6564aa756e66696e697368656400a663616e63656c00a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x08', '\x8da46e616d65a56c696d6974a46b696e6403a470656572a0a5626567616ecf00059b08c27efa60a3647565cf00059b0a6fa64260a5656e646564cf00059b08c2821e58a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f7284a4636f646501a76d657373616765ba74686520776f726b666c6f77207761732063616e63656c6c6564a8616e737765726564c2a6726561736f6ea963616e63656c6c6564aa756e66696e697368656400a663616e63656c00a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x09', '\x8da46e616d65a472616365a46b696e6407a470656572a4362c2038a5626567616ecf00059b08c27efa69a3647565c0a5656e646564cf00059b08c2821e61a86661696c7572657300ac6c6173745f6661696c757265a0a576616c756500a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entries VALUES (12, 1, '\x0a', '\x8da46e616d65a468697265a46b696e6401a470656572a56775696465a5626567616ecf00059b08c2821edea3647565c0a5656e646564c0a86661696c7572657300ac6c6173745f6661696c757265a0a576616c7565c0a56572726f72c0aa756e66696e697368656400a663616e63656cc0a76172726976616cc0');
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (1, 'safe', false);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (2, 'account/ada', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (3, 'account/keys', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (4, 'trip/ended', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (5, 'trip/early', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (6, 'account/fees', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (7, 'account/tips', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (8, 'trip/waiting', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (9, 'trip/overdue', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (10, 'trip/distant', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (11, 'trip/cancelled', true);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (12, 'trip/raced', true);
INSERT INTO public.processhub_fences VALUES (1, 226);
INSERT INTO public.processhub_keys VALUES (72, 'account/keys', 0, '', '\x63616c6c6564', 528456702658431958, 0, '\x82a8626f6f6b696e677301a563656e747301', 1577923207621392);
INSERT INTO public.processhub_keys VALUES (72, 'account/keys', 1, '', '\x73656e74', 4116224556611137663, 0, '\x', 1577923207675285);
INSERT INTO public.processhub_leases OVERRIDING SYSTEM VALUE VALUES (1, 'a', 1577836805902987, 1577836809003499, 0);
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 1, '4165881661045271142-1', 'book', '\x94a36a756714a081a970682e6669656c647393a46974656da563656e7473a7636f70795f746f', 0, 1577836807027506, 0, 0, '', NULL, true, NULL);
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 2, '15041503993124679853-1', 'book', '\x94a36a756714a081a970682e6669656c647393a46974656da563656e7473a7636f70795f746f', 0, 1577836807158526, 0, 0, '', NULL, true, NULL);
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 3, '8449736935353785250-1577836807218061', 'book', '\x82a563656e7473cd012ca46974656da36a7567', 0, 1577836807222646, 0, 0, '', NULL, true, NULL);
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (691, 'guide', 34, '12879787118737924518-3', 'book', '\x94a572616365640aa081a970682e6669656c647393a46974656da563656e7473a7636f70795f746f', 0, 1577836808913924, 0, 0, '', '{"label":"78d5e9ccb1615f618536beddf422236a-10","reply_hash":622787351,"reply_to":"trip/raced"}', false, NULL);
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (691, 'guide', 29, '10550639019851926214-3', 'book', '\x94a963616e63656c6c65640aa081a970682e6669656c647393a46974656da563656e7473a7636f70795f746f', 0, 1577836808535554, 0, 0, '', '{"label":"d24689119a739b7a68642a79ddfb8db4-7","reply_hash":1633492778,"reply_to":"trip/cancelled"}', true, NULL);
INSERT INTO public.processhub_nodes VALUES ('a', 1577836805902987, 1577836808901470);
INSERT INTO public.processhub_sends VALUES (8449736935353785250, 1577836807218061, 1577836807218061, 1577836807219756);
INSERT INTO public.processhub_sends VALUES (-2164667440515288224, 1577836807289916, 1577836807289916, 1577836807295011);
INSERT INTO public.processhub_sends VALUES (-8884336155108794985, 1577836807353947, 1577836807353947, 1577836807354940);
INSERT INTO public.processhub_sends VALUES (4328571338831124343, 1577836807397378, 1577836807397378, 1577836807398370);
INSERT INTO public.processhub_sends VALUES (-6576739310062533081, 1577836807446017, 1577836807446017, 1577836807450205);
INSERT INTO public.processhub_sends VALUES (-4602986325515615862, 1577836807492403, 1577836807492403, 1577836807496631);
INSERT INTO public.processhub_sends VALUES (-5664685440878013873, 1577836807670271, 1577836807670271, 1577836807675285);
INSERT INTO public.processhub_sends VALUES (-9014512050361319406, 1577836807972830, 1577836807972830, 1577836807981926);
INSERT INTO public.processhub_sends VALUES (9168444405112614105, 1577836808107545, 1577836808107545, 1577836808116551);
INSERT INTO public.processhub_sends VALUES (4967397001337535997, 1577836808287422, 1577836808287422, 1577836808296669);
INSERT INTO public.processhub_sends VALUES (-4040189274123639363, 1577836808439975, 1577836808439975, 1577836808443414);
INSERT INTO public.processhub_sends VALUES (8318327419456390671, 1577836808633443, 1577836808633443, 1577836808647868);
INSERT INTO public.processhub_views VALUES (1018, 'safe', 'account', 5326138401292689456, 3, '{"cents": 21, "bookings": 2}');
INSERT INTO public.processhub_views VALUES (872, 'account/ada', 'account', 5326138401292689456, 2, '{"cents": 21, "bookings": 2}');
INSERT INTO public.processhub_views VALUES (72, 'account/keys', 'account', 5326138401292689456, 2, '{"cents": 21, "bookings": 2}');
INSERT INTO public.processhub_views VALUES (394, 'trip/early', 'trip', 5269665959188425738, 1, '{"step": "", "status": "pending", "started": 0, "version": 0, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (243, 'account/tips', 'account', 5326138401292689456, 6, '{"cents": 60, "bookings": 6}');
INSERT INTO public.processhub_views VALUES (791, 'trip/raced', 'trip', 5269665959188425738, 4, '{"step": "hire", "status": "running", "started": 1577836808661, "version": 1, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (239, 'trip/ended', 'trip', 5269665959188425738, 5, '{"step": "", "status": "completed", "started": 1577836807830, "version": 1, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (745, 'trip/waiting', 'trip', 5269665959188425738, 4, '{"step": "approval", "status": "running", "started": 1577836807990, "version": 1, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (75, 'trip/overdue', 'trip', 5269665959188425738, 3, '{"step": "rest", "status": "running", "started": 1577836808133, "version": 1, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (508, 'trip/distant', 'trip', 5269665959188425738, 3, '{"step": "rest", "status": "running", "started": 1577836808310, "version": 1, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (810, 'trip/cancelled', 'trip', 5269665959188425738, 4, '{"step": "hire", "status": "running", "started": 1577836808453, "version": 1, "status_text": ""}');
INSERT INTO public.processhub_views VALUES (168, 'account/fees', 'account', 5326138401292689456, 6, '{"cents": 60, "bookings": 6}');
SELECT pg_catalog.setval('public.processhub_entry_sets_number_seq', 12, true);
SELECT pg_catalog.setval('public.processhub_leases_number_seq', 1, true);
SELECT pg_catalog.setval('public.processhub_messages_number_seq', 34, true);
ALTER TABLE ONLY public.processhub_about
    ADD CONSTRAINT processhub_about_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.processhub_children
    ADD CONSTRAINT processhub_children_pkey PRIMARY KEY (uid);
ALTER TABLE ONLY public.processhub_counters
    ADD CONSTRAINT processhub_counters_pkey PRIMARY KEY (name, slot);
ALTER TABLE ONLY public.processhub_dead_letters
    ADD CONSTRAINT processhub_dead_letters_pkey PRIMARY KEY (part, receiver, number);
ALTER TABLE ONLY public.processhub_delayed_messages
    ADD CONSTRAINT processhub_delayed_messages_pkey PRIMARY KEY (part, receiver, number);
ALTER TABLE ONLY public.processhub_entities
    ADD CONSTRAINT processhub_entities_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.processhub_entries
    ADD CONSTRAINT processhub_entries_pkey PRIMARY KEY (entry_set, table_number, key);
ALTER TABLE ONLY public.processhub_entry_sets
    ADD CONSTRAINT processhub_entry_sets_owner_of_entity_key UNIQUE (owner, of_entity);
ALTER TABLE ONLY public.processhub_entry_sets
    ADD CONSTRAINT processhub_entry_sets_pkey PRIMARY KEY (number);
ALTER TABLE ONLY public.processhub_fences
    ADD CONSTRAINT processhub_fences_pkey PRIMARY KEY (lease);
ALTER TABLE ONLY public.processhub_inbox_sizes
    ADD CONSTRAINT processhub_inbox_sizes_pkey PRIMARY KEY (part, receiver, slot, counted);
ALTER TABLE ONLY public.processhub_keys
    ADD CONSTRAINT processhub_keys_pkey PRIMARY KEY (part, receiver, kind, caller, key);
ALTER TABLE ONLY public.processhub_leases
    ADD CONSTRAINT processhub_leases_pkey PRIMARY KEY (number);
ALTER TABLE ONLY public.processhub_messages
    ADD CONSTRAINT processhub_messages_pkey PRIMARY KEY (part, receiver, number);
ALTER TABLE ONLY public.processhub_nodes
    ADD CONSTRAINT processhub_nodes_pkey PRIMARY KEY (node, incarnation);
ALTER TABLE ONLY public.processhub_purged
    ADD CONSTRAINT processhub_purged_pkey PRIMARY KEY (origin);
ALTER TABLE ONLY public.processhub_sends
    ADD CONSTRAINT processhub_sends_pkey PRIMARY KEY (caller, number);
ALTER TABLE ONLY public.processhub_views
    ADD CONSTRAINT processhub_views_pkey PRIMARY KEY (part, id);
CREATE UNIQUE INDEX processhub_changed ON public.processhub_children USING btree (changed);
CREATE INDEX processhub_delivered_messages ON public.processhub_messages USING btree (((part)::integer), ((receiver || ''::text)), delayed_as) WHERE (delayed_as IS NOT NULL);
CREATE INDEX processhub_due_entities ON public.processhub_entities USING btree (due, id) WHERE (due IS NOT NULL);
CREATE INDEX processhub_due_messages ON public.processhub_delayed_messages USING btree (due, number) WHERE (due > 0);
CREATE INDEX processhub_empty_entities ON public.processhub_entities USING btree (empty_since) WHERE (empty_since IS NOT NULL);
CREATE INDEX processhub_expiring_keys ON public.processhub_keys USING btree (expires);
CREATE UNIQUE INDEX processhub_living ON public.processhub_children USING btree (id) WHERE (NOT erased);
CREATE INDEX processhub_polled_messages ON public.processhub_messages USING btree (((part)::integer), ((receiver || ''::text))) WHERE (NOT stray);
CREATE INDEX processhub_stray_messages ON public.processhub_messages USING btree (((part)::integer), ((receiver || ''::text))) WHERE stray;
CREATE INDEX processhub_tombstones ON public.processhub_children USING btree (changed) WHERE erased;
CREATE INDEX processhub_views_by_type ON public.processhub_views USING btree (type, id);
CREATE TRIGGER processhub_added AFTER INSERT ON public.processhub_dead_letters REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_count_messages('dead_letters', '1');
CREATE TRIGGER processhub_added AFTER INSERT ON public.processhub_delayed_messages REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_count_messages('delayed_messages', '1');
CREATE TRIGGER processhub_added AFTER INSERT ON public.processhub_messages REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_count_messages('messages', '1');
CREATE TRIGGER processhub_emptied AFTER TRUNCATE ON public.processhub_dead_letters FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_reset_count('dead_letters');
CREATE TRIGGER processhub_emptied AFTER TRUNCATE ON public.processhub_delayed_messages FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_reset_count('delayed_messages');
CREATE TRIGGER processhub_emptied AFTER TRUNCATE ON public.processhub_messages FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_reset_count('messages');
CREATE TRIGGER processhub_removed AFTER DELETE ON public.processhub_dead_letters REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_count_messages('dead_letters', '-1');
CREATE TRIGGER processhub_removed AFTER DELETE ON public.processhub_delayed_messages REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_count_messages('delayed_messages', '-1');
CREATE TRIGGER processhub_removed AFTER DELETE ON public.processhub_messages REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.processhub_count_messages('messages', '-1');
GRANT SELECT ON SEQUENCE public.processhub_entry_sets_number_seq TO PUBLIC;
GRANT SELECT ON SEQUENCE public.processhub_leases_number_seq TO PUBLIC;
GRANT SELECT,USAGE ON SEQUENCE public.processhub_messages_number_seq TO PUBLIC;

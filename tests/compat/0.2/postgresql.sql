-- Stored by hubd of commit 338dcdf5. Never changed: later versions have to open it.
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
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_commit(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, uids text[], ids text[], parts bigint[], epochs bigint[], restart_counts bigint[], revisions bigint[], records bytea[], dues bigint[], empties bigint[], newest_calls bigint[], taken_of bigint[], taken_numbers bigint[], taken_tags text[], sent_of bigint[], sent_parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[], dropped_of bigint[], dropped_tables bigint[], entry_of bigint[], entry_tables bigint[], keys bytea[], entry_values bytea[]) RETURNS TABLE(at integer, verdict integer, latest_epoch bigint, latest_restarts bigint, latest_node text, latest_incarnation bigint)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_fence(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
BEGIN
  UPDATE processhub_leases SET batch = of_batch
  WHERE number = of_lease AND node = of_node AND incarnation = of_incarnation AND batch <= of_batch;
  RETURN FOUND;
END $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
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
    error text DEFAULT ''::text NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', autovacuum_vacuum_cost_delay='0', vacuum_truncate='false');
CREATE FUNCTION public.processhub_inboxes(ids text[], parts bigint[], most bigint, bytes bigint) RETURNS TABLE(at bigint, message public.processhub_messages)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
BEGIN
  RETURN QUERY SELECT t.n, ROW(m.part, m.receiver, m.number, m.tag, m.name,
      CASE WHEN m.before < bytes THEN m.body ELSE '' END, m.delay, m.sent, m.attempts, m.retry_at, m.error)::processhub_messages
  FROM unnest(ids, parts) WITH ORDINALITY t (id, part, n), LATERAL (
    SELECT *, sum(octet_length(body)) OVER (ORDER BY number ROWS UNBOUNDED PRECEDING) - octet_length(body) AS before
    FROM processhub_messages WHERE part = t.part AND receiver = t.id ORDER BY number LIMIT most + 1) m;
END $$;
CREATE FUNCTION public.processhub_judge(kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[], incarnations bigint[], revisions bigint[], format integer) RETURNS TABLE(at integer, verdict integer, latest_epoch bigint, latest_restarts bigint, latest_node text, latest_incarnation bigint, latest_revision bigint, latest_record bytea)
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
COMMENT ON FUNCTION public.processhub_judge(kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[], incarnations bigint[], revisions bigint[], format integer) IS 'rules 3';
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
CREATE FUNCTION public.processhub_now() RETURNS bigint
    LANGUAGE sql
    AS $$SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint$$;
CREATE FUNCTION public.processhub_purge(tombstone_age bigint, age bigint, most bigint, most_entries bigint, OUT tombstones bigint, OUT more boolean) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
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
  UPDATE processhub_counters SET value = least(highest, now_us) WHERE name = 'forgotten' AND value < least(highest, now_us);
  more := most IN (tombstones, n);
  WHILE most_entries > 0 LOOP
    SELECT number INTO dropped FROM processhub_entry_sets WHERE owner IS NULL LIMIT 1 FOR UPDATE SKIP LOCKED;
    EXIT WHEN NOT FOUND;
    DELETE FROM processhub_entries WHERE ctid = ANY(ARRAY(SELECT ctid FROM processhub_entries WHERE entry_set = dropped
      LIMIT most_entries));
    GET DIAGNOSTICS n = ROW_COUNT;
    IF n < most_entries THEN DELETE FROM processhub_entry_sets WHERE number = dropped; END IF;
    most_entries := most_entries - n - 1;
  END LOOP;
  more := more OR most_entries <= 0;
END $_$;
CREATE FUNCTION public.processhub_receivers(selected text, after_part bigint, after_id text, most bigint) RETURNS SETOF text
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_release(of_lease bigint, of_batch bigint, of_node text, of_incarnation bigint, ids text[], parts bigint[], activations bigint[]) RETURNS SETOF boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_send(callers bigint[], numbers bigint[], settleds bigint[], limits bigint[], parts bigint[], receivers text[], tags text[], names text[], bodies bytea[], delays bigint[]) RETURNS SETOF integer
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '100ms'
    AS $$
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
CREATE FUNCTION public.processhub_write(uids text[], records bytea[], epochs bigint[], restart_counts bigint[], revisions bigint[], of_node text, of_incarnation bigint, format integer) RETURNS SETOF bigint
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
    error text NOT NULL
);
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
INSERT INTO public.processhub_about VALUES ('hub_id', 'default');
INSERT INTO public.processhub_about VALUES ('store', '9ce043b0c7d9a2c7');
INSERT INTO public.processhub_about VALUES ('format', '2');
INSERT INTO public.processhub_changes VALUES (5);
INSERT INTO public.processhub_children VALUES ('a/1577836808755311#1', 'diary', '\x949292a161cf00059b08c27fd86f01dc0011a56469617279a56469617279d92682a56d6f74746f82a66e756d62657200a474657874a66f6620616461a56f776e6572a3616461000092a57368656c66a133a3726564c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836808755311, 6, '\x96d93982a66c617465737482a66e756d62657201a474657874a77772697474656ea3616c6c9182a66e756d62657201a474657874a77772697474656e9493cfa98fdfb9ccebb9bccf00059b08c2926d549194cf00059b08c2926d54c300a1c093cfb204702deeabf607cf00059b08c29418f19194cf00059b08c29418f1c300a1c393cfd1b5fb4f11a085e3cf00059b08c28e48389194cf00059b08c28e4838c300a1c093cffadf224f6af76163cf00059b08c2906caf9194cf00059b08c2906cafc300a1c0009295a764697374616e74cf0010cf377a55fd29a57772697465d934929303a764697374616e7481a970682e6669656c647392a66e756d626572a47465787481a970682e6669656c647391a4706167650095a76f766572647565cf00059b099924186fa57772697465d934929302a76f76657264756581a970682e6669656c647392a66e756d626572a47465787481a970682e6669656c647391a470616765009192cfc40657bb8b3529fb00cf313194d7d9458bd5', 1577836810175165, 1, false);
INSERT INTO public.processhub_children VALUES ('a/1577836808755311#2', 'annex', '\x949292a161cf00059b08c27fd86f02dc0011a5616e6e6578a56469617279d93e93a3626f629300a66f6620626f6281a970682e6669656c647392a66e756d626572a47465787481a970682e6669656c647392a56f776e6572a56d6f74746f000090a0c0c0c0a090c0a56469617279c2c2c3910000', 1, 0, 'a', 1577836808755311, 2, '\x96d93982a66c617465737482a66e756d62657204a474657874a7616e6e65786564a3616c6c9182a66e756d62657204a474657874a7616e6e657865649193cf0d71c885129fd87fcf00059b08c29716109194cf00059b08c2971610c300a1c000909192cf9ce7757df671c0c200cffff5e016bb2640a4', 1577836810285811, 2, false);
INSERT INTO public.processhub_children VALUES ('a/1577836808755311#3', 'gone', '\x949292a161cf00059b08c27fd86f03dc0011a4676f6e65a56469617279a0000090a0c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836808755311, 1, NULL, 1577836810631571, 4, true);
INSERT INTO public.processhub_children VALUES ('a/1577836808755311#4', 'safe', '\x949292a161cf00059b08c27fd86f04dc0011a473616665a76163636f756e74a0000090a0c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836808755311, 3, '\x9cbc82a8626f6f6b696e677302a563656e747392a870682e7461626c65019293cff27edcdde92cd797cf00059b08c2a393ef9194cf00059b08c2a393efc300b282a8626f6f6b696e677301a563656e74730193cff43e4dee63c29891cf00059b08c2a68c849194cf00059b08c2a68c84c300b282a8626f6f6b696e677302a563656e74731500909192cf104bf5efda512a6e00cf65c0f5ca38d71da490cf518fe91f92af7015c2cfbdb59f2d1766f93901cf50c7c57f20851f64', 1577836811307073, 5, false);
INSERT INTO public.processhub_counters VALUES ('forgotten', 0, 0);
INSERT INTO public.processhub_counters VALUES ('import', 0, 0);
INSERT INTO public.processhub_counters VALUES ('entities', 1, 2);
INSERT INTO public.processhub_dead_letters VALUES (872, 'account/ada', 8, '4158831441815169471-1577836812260173', 'book', '\x81a563656e747307', 0, 1577836812265911, 1, 1577836813278471, 'the item is empty');
INSERT INTO public.processhub_entities VALUES (0, 5, 2, 1577836811547051, NULL, NULL, 0, 872, false, 'account/ada', '\x9cbc82a8626f6f6b696e677302a563656e747392a870682e7461626c65019293cf8fe79f12854c7533cf00059b08c2aa5cad9194cf00059b08c2aa5cadc300b282a8626f6f6b696e677302a563656e74731593cf9adf1863aa822747cf00059b08c2a854bc9194cf00059b08c2a854bcc300b282a8626f6f6b696e677301a563656e74730100909192cfc7a613bf77dda7d100cf410a5eb415074ee790cfa462c2ac086c119ec2cf104b2f13f0dc8bba01cf5947adad2fda4d58');
INSERT INTO public.processhub_entities VALUES (0, 6, 2, 1577836812133241, 1577840412036435, NULL, 0, 984, false, 'account/delayed', '\x9cbc82a8626f6f6b696e677300a563656e747392a870682e7461626c650090009295d94170682e73656e642f30303030303030303030303030303030303030362f343233373135313633303532323034323330372d31353737383336383132303335303830cf00059b0999458d53a770682e73656e64d94594a4626f6f6bb782a563656e7473cd0fa0a46974656da76f76657264756500d924343233373135313633303532323034323330372d313537373833363831323033353038300095d94270682e73656e642f30303030303030303030303030303030303030372f31303533373434353038333837323037393933352d31353737383336383132313236333034cf0010cf377a76ce16a770682e73656e64d94694a4626f6f6bb782a563656e7473cdc350a46974656da764697374616e7400d92531303533373434353038333837323037393933352d31353737383336383132313236333034009192cf58f890407a85d44100cf1f4e0bba148ae69990cfe616887f860ea0ffc2cfcde2758501d1134500cfc0f0f976f10a8674');
INSERT INTO public.processhub_entries VALUES (1, 1, '\xa3746561', '\x01');
INSERT INTO public.processhub_entries VALUES (1, 1, '\xa36a7567', '\x14');
INSERT INTO public.processhub_entries VALUES (2, 1, '\xa3746561', '\x01');
INSERT INTO public.processhub_entries VALUES (2, 1, '\xa36a7567', '\x14');
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (1, 'safe', false);
INSERT INTO public.processhub_entry_sets OVERRIDING SYSTEM VALUE VALUES (2, 'account/ada', true);
INSERT INTO public.processhub_leases OVERRIDING SYSTEM VALUE VALUES (1, 'a', 1577836808755311, 1577836811921998, 49);
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 1, '1174302538368887406-1', 'book', '\x94a36a756714a081a970682e6669656c647393a46974656da563656e7473a7636f70795f746f', 0, 1577836811307073, 0, 0, '');
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 2, '14386207772752324561-1', 'book', '\x94a36a756714a081a970682e6669656c647393a46974656da563656e7473a7636f70795f746f', 0, 1577836811547051, 0, 0, '');
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 3, '7066405941631577960-1577836811676735', 'book', '\x82a563656e7473cd012ca46974656da36a7567', 0, 1577836811678807, 0, 0, '');
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 4, '1243653394262427082-1577836811804706', 'book', '\x82a563656e7473cd0fa0a46974656da76f766572647565', 3600000000, 1577836811809258, 0, 0, '');
INSERT INTO public.processhub_messages OVERRIDING SYSTEM VALUE VALUES (417, 'absent', 5, '15778279802222809714-1577836811931999', 'book', '\x82a563656e7473cdc350a46974656da764697374616e74', 3153600000000000, 1577836811937284, 0, 0, '');
INSERT INTO public.processhub_nodes VALUES ('a', 1577836808755311, 1577836811899290);
INSERT INTO public.processhub_sends VALUES (7066405941631577960, 1577836811676735, 1577836811676735, 1577836811678807);
INSERT INTO public.processhub_sends VALUES (1243653394262427082, 1577836811804706, 1577836811804706, 1577836811809258);
INSERT INTO public.processhub_sends VALUES (-2668464271486741902, 1577836811931999, 1577836811931999, 1577836811937284);
INSERT INTO public.processhub_sends VALUES (4237151630522042307, 1577836812035080, 1577836812035080, 1577836812036435);
INSERT INTO public.processhub_sends VALUES (-7909298989837471681, 1577836812126304, 1577836812126304, 1577836812127766);
INSERT INTO public.processhub_sends VALUES (4158831441815169471, 1577836812260173, 1577836812260173, 1577836812265911);
SELECT pg_catalog.setval('public.processhub_entry_sets_number_seq', 2, true);
SELECT pg_catalog.setval('public.processhub_leases_number_seq', 1, true);
SELECT pg_catalog.setval('public.processhub_messages_number_seq', 8, true);
ALTER TABLE ONLY public.processhub_about
    ADD CONSTRAINT processhub_about_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.processhub_children
    ADD CONSTRAINT processhub_children_pkey PRIMARY KEY (uid);
ALTER TABLE ONLY public.processhub_counters
    ADD CONSTRAINT processhub_counters_pkey PRIMARY KEY (name, slot);
ALTER TABLE ONLY public.processhub_dead_letters
    ADD CONSTRAINT processhub_dead_letters_pkey PRIMARY KEY (part, receiver, number);
ALTER TABLE ONLY public.processhub_entities
    ADD CONSTRAINT processhub_entities_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.processhub_entries
    ADD CONSTRAINT processhub_entries_pkey PRIMARY KEY (entry_set, table_number, key);
ALTER TABLE ONLY public.processhub_entry_sets
    ADD CONSTRAINT processhub_entry_sets_owner_of_entity_key UNIQUE (owner, of_entity);
ALTER TABLE ONLY public.processhub_entry_sets
    ADD CONSTRAINT processhub_entry_sets_pkey PRIMARY KEY (number);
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
CREATE UNIQUE INDEX processhub_changed ON public.processhub_children USING btree (changed);
CREATE INDEX processhub_due_entities ON public.processhub_entities USING btree (due, id) WHERE (due IS NOT NULL);
CREATE INDEX processhub_empty_entities ON public.processhub_entities USING btree (empty_since) WHERE (empty_since IS NOT NULL);
CREATE UNIQUE INDEX processhub_living ON public.processhub_children USING btree (id) WHERE (NOT erased);
CREATE INDEX processhub_tombstones ON public.processhub_children USING btree (changed) WHERE erased;

-- Stored by hubd of commit 0e4d8f6a. Never changed: later versions have to open it.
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
CREATE FUNCTION public.processhub_judge(kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[], incarnations bigint[], revisions bigint[]) RETURNS TABLE(at integer, verdict integer, latest_epoch bigint, latest_restarts bigint, latest_node text, latest_incarnation bigint, latest_revision bigint, latest_record bytea)
    LANGUAGE plpgsql
    AS $$
DECLARE
  r processhub_children;
  n bigint := 0;
  now_us bigint := (extract(epoch FROM clock_timestamp()) * 1000000)::bigint;
BEGIN
  IF kinds && ARRAY['claim', 'erase', 'reset'] THEN
    SELECT last INTO n FROM processhub_changes FOR UPDATE;
  END IF;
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
        IF EXISTS (SELECT 1 FROM processhub_children c WHERE c.id = ids[i] AND NOT c.erased) THEN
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
        INSERT INTO processhub_children VALUES (uids[i], ids[i], texts[i], 0, 0, '', 0, 0, NULL, NULL, n, true);
      ELSIF NOT r.erased THEN
        n := n + 1;
        UPDATE processhub_children c SET erased = true, record = NULL, changed = n WHERE c.uid = uids[i];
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
$$;
COMMENT ON FUNCTION public.processhub_judge(kinds text[], uids text[], ids text[], texts bytea[], epochs bigint[], restart_counts bigint[], nodes text[], incarnations bigint[], revisions bigint[]) IS 'rules 2';
CREATE FUNCTION public.processhub_write(uids text[], records bytea[], epochs bigint[], restart_counts bigint[], revisions bigint[], of_node text, of_incarnation bigint) RETURNS SETOF bigint
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    SET lock_timeout TO '5s'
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
CREATE TABLE public.processhub_nodes (
    node text NOT NULL COLLATE pg_catalog."C",
    incarnation bigint NOT NULL,
    heard bigint NOT NULL
);
INSERT INTO public.processhub_about VALUES ('hub_id', 'default');
INSERT INTO public.processhub_about VALUES ('store', 'ad5e49da0b984298');
INSERT INTO public.processhub_about VALUES ('format', '1');
INSERT INTO public.processhub_changes VALUES (4);
INSERT INTO public.processhub_children VALUES ('a/1577836806206394#3', 'gone', '\x949292a161cf00059b08c258f3ba03dc0011a4676f6e65a56469617279a0000090a0c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836806206394, 1, NULL, 1577836807593488, 4, true);
INSERT INTO public.processhub_children VALUES ('a/1577836806206394#1', 'diary', '\x949292a161cf00059b08c258f3ba01dc0011a56469617279a56469617279d92682a56d6f74746f82a66e756d62657200a474657874a66f6620616461a56f776e6572a3616461000092a57368656c66a133a3726564c0c0c0a090c0a0c2c2c3910000', 1, 0, 'a', 1577836806206394, 6, '\x96d92d82a66c617465737482a66e756d62657201a474657874a77772697474656ea3616c6c919201a77772697474656e9493cf45da7baea491a49fcf00059b08c2669a329194cf00059b08c2669a32c300a1c093cf7ea2babcd155b1eecf00059b08c267c32c9194cf00059b08c267c32cc300a1c093cfd397b38b9403d3facf00059b08c2691ff99194cf00059b08c2691ff9c300a1c093cff74b4659116b1202cf00059b08c26a72c59194cf00059b08c26a72c5c300a1c3009294a764697374616e74cf0010cf377a2ccf5aa57772697465ab919203a764697374616e7494a76f766572647565cf00059b0998fb88dca57772697465ab919202a76f7665726475659192cfe78eb4f101103e3000cf958fe08d056d5100', 1577836807378171, 1, false);
INSERT INTO public.processhub_children VALUES ('a/1577836806206394#2', 'annex', '\x949292a161cf00059b08c258f3ba02dc0011a5616e6e6578a56469617279ae92a3626f629200a66f6620626f62000090a0c0c0c0a090c0a56469617279c2c2c3910000', 1, 0, 'a', 1577836806206394, 2, '\x96d92d82a66c617465737482a66e756d62657204a474657874a7616e6e65786564a3616c6c919204a7616e6e657865649193cfbf646fa6fd4c47e1cf00059b08c26bc82d9194cf00059b08c26bc82dc300a1c000909192cf5919c548f19d3c1e00cfcd112682bee0476d', 1577836807461454, 2, false);
INSERT INTO public.processhub_nodes VALUES ('a', 1577836806206394, 1577836807253701);
ALTER TABLE ONLY public.processhub_about
    ADD CONSTRAINT processhub_about_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.processhub_children
    ADD CONSTRAINT processhub_children_pkey PRIMARY KEY (uid);
ALTER TABLE ONLY public.processhub_nodes
    ADD CONSTRAINT processhub_nodes_pkey PRIMARY KEY (node, incarnation);
CREATE UNIQUE INDEX processhub_changed ON public.processhub_children USING btree (changed);
CREATE UNIQUE INDEX processhub_living ON public.processhub_children USING btree (id) WHERE (NOT erased);

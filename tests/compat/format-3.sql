-- A store of format 3, as sqlite3 .dump writes it. Never changed: later versions have to open it.
PRAGMA application_id = 1346925922;
PRAGMA user_version = 3;
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE about (name TEXT PRIMARY KEY, value TEXT NOT NULL);
INSERT INTO about VALUES('hub_id','default');
INSERT INTO about VALUES('store','d2bf447fb3c3ba0b');
CREATE TABLE children (
  uid TEXT PRIMARY KEY, id TEXT NOT NULL, spec BLOB NOT NULL,
  epoch INTEGER NOT NULL, restarts INTEGER NOT NULL, node TEXT NOT NULL, incarnation INTEGER NOT NULL,
  revision INTEGER NOT NULL, record BLOB, saved INTEGER, changed INTEGER NOT NULL, erased INTEGER NOT NULL);
INSERT INTO children VALUES('a/1798604749462175#1','till',X'949292a161cf000663d24d2eda9f01dc0011a474696c6ca7636f756e746572a881a5737461727405000090a0c0c0c0a090c0a0c2c2c3910000',2,0,'a',1798728394908623,2,X'96a881a5746f74616c079193cfe16458427b1e7731cf000663d24d38d5bd9194cf000663d24d38d5bdc300a881a5746f74616c0700909192cf8fa6b4567c89abd400cf46fdb95068e99545',1798604750117188,5,0);
INSERT INTO children VALUES('a/1798604749462175#2','shelf',X'949292a161cf000663d24d2eda9f02dc0011a57368656c66a7636f756e746572a0000090a0c0c0c0a090c0a0c2c2c3910000',2,0,'a',1798728394908623,1,X'96a881a5746f74616c009000909192cf5e3f4bf967f3c99c00cf239e31b560cdf764',1798604750075677,6,0);
INSERT INTO children VALUES('a/1798604749462175#3','gone',X'949292a161cf000663d24d2eda9f03dc0011a4676f6e65a7636f756e746572a0000090a0c0c0c0a090c0a0c2c2c3910000',1,0,'a',1798604749462175,1,NULL,1798604750134172,4,1);
CREATE TABLE nodes (node TEXT, incarnation INTEGER, heard INTEGER NOT NULL, PRIMARY KEY (node, incarnation));
INSERT INTO nodes VALUES('a',1798728394908623,1798728397927544);
CREATE TABLE counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
INSERT INTO counters VALUES('dead_letters',0);
INSERT INTO counters VALUES('delayed_messages',1);
INSERT INTO counters VALUES('entities',1);
INSERT INTO counters VALUES('last_number',4);
INSERT INTO counters VALUES('messages',0);
CREATE TABLE leases (
  number INTEGER PRIMARY KEY, node TEXT NOT NULL, incarnation INTEGER NOT NULL, renewed INTEGER NOT NULL,
  batch INTEGER NOT NULL);
INSERT INTO leases VALUES(1,'a',1798604749462175,1798604752468267,26);
CREATE TABLE sends (
  caller INTEGER, number INTEGER, settled INTEGER NOT NULL, added INTEGER NOT NULL, PRIMARY KEY (caller, number))
  WITHOUT ROWID;
INSERT INTO sends VALUES(-2817641830244039133,1798728398034323,1798728398034323,1798728398034766);
CREATE TABLE entry_sets (
  number INTEGER PRIMARY KEY, owner TEXT, of_entity INTEGER NOT NULL, UNIQUE (owner, of_entity));
INSERT INTO entry_sets VALUES(2,'shelf/1',1);
CREATE TABLE purged (origin TEXT PRIMARY KEY, counter INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE entities (
  id TEXT NOT NULL PRIMARY KEY, part INTEGER NOT NULL, lease INTEGER NOT NULL, activation INTEGER NOT NULL,
  lost INTEGER NOT NULL, revision INTEGER NOT NULL, saved INTEGER NOT NULL, due INTEGER, empty_since INTEGER,
  newest_call INTEGER NOT NULL, record BLOB);
INSERT INTO entities VALUES('shelf/1',604,0,4,0,1,1798604750153081,NULL,NULL,0,X'9cd92282a56974656d7392a870682e7461626c6501a870617373776f7264a67365637265749193cf42bcf0f9fb207b48cf000663d24d395eaa9194cf000663d24d395eaac300a1c000909192cf6a0c0664f7bdae1200cfd477f5f2042456b990cf1edebf50de5b1b0dc2cfdfcc08c08c0dec6001cfc6710046ed3bc111');
CREATE TABLE entries (
  entry_set INTEGER NOT NULL, table_number INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL,
  PRIMARY KEY (entry_set, table_number, key));
INSERT INTO entries VALUES(2,1,X'a36a7567',X'04');
CREATE TABLE delayed_messages (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, number INTEGER NOT NULL, tag TEXT NOT NULL, name TEXT NOT NULL,
  delay INTEGER NOT NULL, sent INTEGER NOT NULL, due INTEGER NOT NULL, reply_to TEXT, body BLOB NOT NULL,
  PRIMARY KEY (part, receiver, number));
INSERT INTO delayed_messages VALUES(398,'nobody',4,'15629102243465512483-1798728398034323','put',604800000000,1798728398034766,1799333198034766,NULL,X'82a36b6579a36a7567a576616c756504');
CREATE TABLE inboxes (
  part INTEGER, receiver TEXT, waiting INTEGER NOT NULL DEFAULT 0, delayed INTEGER NOT NULL DEFAULT 0,
  stray INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (part, receiver)) WITHOUT ROWID;
INSERT INTO inboxes VALUES(398,'nobody',0,1,0);
CREATE TABLE keys (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, kind INTEGER NOT NULL, caller TEXT NOT NULL, key BLOB NOT NULL,
  request_hash INTEGER NOT NULL, outcome INTEGER NOT NULL, expires INTEGER NOT NULL, answer BLOB,
  PRIMARY KEY (part, receiver, kind, caller, key));
CREATE TABLE views (
  part INTEGER NOT NULL, id TEXT NOT NULL, type TEXT NOT NULL, shape INTEGER NOT NULL, revision INTEGER NOT NULL,
  value TEXT NOT NULL, PRIMARY KEY (part, id));
CREATE TABLE messages (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, number INTEGER NOT NULL, tag TEXT NOT NULL, name TEXT NOT NULL,
  delay INTEGER NOT NULL, sent INTEGER NOT NULL, attempts INTEGER NOT NULL, retry_at INTEGER NOT NULL,
  error TEXT NOT NULL, reply_to TEXT, delayed_as INTEGER, body BLOB NOT NULL, PRIMARY KEY (part, receiver, number));
CREATE TABLE dead_letters (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, number INTEGER NOT NULL, tag TEXT NOT NULL, name TEXT NOT NULL,
  delay INTEGER NOT NULL, sent INTEGER NOT NULL, attempts INTEGER NOT NULL, retry_at INTEGER NOT NULL,
  error TEXT NOT NULL, reply_to TEXT, body BLOB NOT NULL, PRIMARY KEY (part, receiver, number));
CREATE UNIQUE INDEX living ON children (id) WHERE erased = 0;
CREATE UNIQUE INDEX changes ON children (changed);
CREATE INDEX due_entities ON entities (due, id) WHERE due IS NOT NULL;
CREATE INDEX empty_entities ON entities (empty_since) WHERE empty_since IS NOT NULL;
CREATE INDEX old_sends ON sends (added);
CREATE INDEX tombstones ON children (saved) WHERE erased = 1;
CREATE INDEX due_messages ON delayed_messages (due, number, part);
CREATE INDEX polled_inboxes ON inboxes (stray, part, receiver) WHERE waiting > 0;
CREATE INDEX expiring_keys ON keys (expires);
CREATE INDEX views_of_type ON views (type, id);
CREATE INDEX delivered_messages ON messages (part, receiver, delayed_as) WHERE delayed_as IS NOT NULL;
CREATE TRIGGER messages_total_up AFTER INSERT ON messages BEGIN
  UPDATE counters SET value = value + 1 WHERE name = 'messages';
END;
CREATE TRIGGER messages_total_down AFTER DELETE ON messages BEGIN
  UPDATE counters SET value = value - 1 WHERE name = 'messages';
END;
CREATE TRIGGER dead_letters_total_up AFTER INSERT ON dead_letters BEGIN
  UPDATE counters SET value = value + 1 WHERE name = 'dead_letters';
END;
CREATE TRIGGER dead_letters_total_down AFTER DELETE ON dead_letters BEGIN
  UPDATE counters SET value = value - 1 WHERE name = 'dead_letters';
END;
CREATE TRIGGER delayed_messages_total_up AFTER INSERT ON delayed_messages BEGIN
  UPDATE counters SET value = value + 1 WHERE name = 'delayed_messages';
END;
CREATE TRIGGER delayed_messages_total_down AFTER DELETE ON delayed_messages BEGIN
  UPDATE counters SET value = value - 1 WHERE name = 'delayed_messages';
END;
CREATE TRIGGER messages_inbox_up AFTER INSERT ON messages BEGIN
  INSERT INTO inboxes (part, receiver, waiting) VALUES (new.part, new.receiver, 1)
    ON CONFLICT (part, receiver) DO UPDATE SET waiting = waiting + 1;
END;
CREATE TRIGGER messages_inbox_down AFTER DELETE ON messages BEGIN
  DELETE FROM inboxes WHERE part = old.part AND receiver = old.receiver AND waiting + delayed = 1;
  UPDATE inboxes SET waiting = waiting - 1, stray = 0 WHERE part = old.part AND receiver = old.receiver;
END;
CREATE TRIGGER delayed_messages_inbox_up AFTER INSERT ON delayed_messages BEGIN
  INSERT INTO inboxes (part, receiver, delayed) VALUES (new.part, new.receiver, 1)
    ON CONFLICT (part, receiver) DO UPDATE SET delayed = delayed + 1;
END;
CREATE TRIGGER delayed_messages_inbox_down AFTER DELETE ON delayed_messages BEGIN
  DELETE FROM inboxes WHERE part = old.part AND receiver = old.receiver AND waiting + delayed = 1;
  UPDATE inboxes SET delayed = delayed - 1, stray = 0 WHERE part = old.part AND receiver = old.receiver;
END;
COMMIT;

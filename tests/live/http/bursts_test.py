"""Bursts of publications on real nodes: to many workers, and with a backlog when a node stops."""

import http.client
import re
import socket

import processhub
from nodes import NodesTest, eventually, plugin


class BurstsTest(NodesTest):
    def setUp(self):
        super().setUp()
        self.store = None

    def client(self, node):
        return self.enterContext(processhub.Client([self.addresses[node]], timeout=20))

    def publish(self, client, count, size=0):
        for number in range(1, count + 1):
            client.publish('ticks.x', 'tick', [number, 'x' * size], reliable=True, timeout=20)

    def stop(self, node):
        self.processes[node].terminate()
        eventually(lambda: 'leaving: handing over' in self.log(node))

    def test_a_burst_reaches_many_workers_on_another_node(self):
        self.start('a', plugin('listeners'), '--weight=0')
        self.start('b', plugin('listeners'))
        client, ids = self.client('a'), [f'l{n}' for n in range(2_000)]
        client.start(*({'id': id, 'type': 'listener'} for id in ids), timeout=60)
        self.publish(client, 200)
        for id in ids[::100]:
            eventually(lambda: client.call(id, 'count', timeout=20)['delivered'] == 200, 90)
            self.assertEqual(client.call(id, 'count', timeout=20)['disordered'], 0)
        self.assertNotIn('is down', self.log('a'))

    def test_workers_take_their_backlog_along_when_their_node_stops(self):
        self.start('a', plugin('listeners'), '--drain_timeout=60s')
        ids = [f'l{n}' for n in range(10)]
        self.client('a').start(*({'id': id, 'type': 'listener'} for id in ids))
        for id in ids:
            self.client('a').call(id, 'slow_down', [100])
        self.publish(self.client('a'), 200, 60_000)
        self.start('b', plugin('listeners'))
        self.stop('a')
        self.assertEqual(self.processes['a'].wait(60), 0)
        client = self.client('b')
        for id in ids:
            eventually(lambda: client.call(id, 'count', timeout=60)['delivered'] == 200, 60)
            tally = client.call(id, 'count')
            self.assertEqual((tally['missed'], tally['inexact'], tally['disordered']), (0, 0, 0))

    def test_a_client_gets_its_backlog_from_a_node_that_stops(self):
        self.start('a', '--drain_timeout=60s')
        reader, losses = self.client('a'), []
        reader.subscribe('ticks.>', on_missed=losses.append)
        with processhub.Client([self.addresses['a']], timeout=20) as publisher:
            self.publish(publisher, 200, 100_000)
        numbers = [reader.next_message(20).body[0] for _ in range(10)]
        self.stop('a')
        numbers += [reader.next_message(20).body[0] for _ in range(190)]
        self.assertEqual((numbers, losses), (list(range(1, 201)), []))
        self.assertEqual(self.processes['a'].wait(60), 0)

    def test_a_stream_that_is_behind_gets_each_publication_or_its_report(self):
        self.start('a', '--drain_timeout=60s')
        address = '127.0.0.1', int(self.urls['a'].rpartition(':')[2])
        reader, idle = (http.client.HTTPConnection(*address, timeout=20) for _ in range(2))
        self.addCleanup(reader.close), self.addCleanup(idle.close)
        reader.connect()
        reader.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
        reader.request('GET', '/v1/topics/ticks.x')
        events = reader.getresponse()
        idle.request('GET', '/v1/openapi.json')
        idle.getresponse().read()
        with processhub.Client([self.addresses['a']], timeout=20) as publisher:
            self.publish(publisher, 200, 100_000)
        self.stop('a')
        self.assertEqual(idle.sock.recv(1), b'')
        text = events.read().decode()
        missed = sum(map(int, re.findall(r'event: missed\ndata: (\d+)', text)))
        self.assertGreater(missed, 0)
        self.assertEqual(text.count('data: {"body"') + missed, 200)
        self.assertEqual(self.processes['a'].wait(60), 0)

    def test_a_node_that_has_left_suspects_nobody_while_it_waits_for_a_stream(self):
        self.start('a', '--drain_timeout=60s')
        self.start('b')
        reader = http.client.HTTPConnection('127.0.0.1', int(self.urls['a'].rpartition(':')[2]), timeout=20)
        self.addCleanup(reader.close)
        reader.connect()
        reader.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
        reader.request('GET', '/v1/topics/ticks.x')
        self.enterContext(reader.getresponse())
        with processhub.Client([self.addresses['a']], timeout=20) as publisher:
            self.publish(publisher, 200, 100_000)
        self.stop('a')
        self.assertEqual(self.processes['a'].wait(60), 0)
        self.assertNotIn('is down', self.log('a'))

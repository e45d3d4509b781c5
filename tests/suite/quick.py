"""The doctest cases that `tools/dev test` runs without --all. They need no server, browser or root."""

# Unit tests, fuzzers and simulations are quick, unless their name begins with one of these.
LONG = (
    'unit/votes on seats: one decision',
    'unit/votes on seats: restarted nodes',
    'sim/random lives of clusters keep',
    'sim/programs: 3,000',
    'sim/a bank under faults',
    'sim/workflows under faults',
    'sim/gossip: after any loss the registries of a hundred',
    'sim/gossip alone',
    'sim/gossip: a quiet node',
    'sim/the plan of a seed',
    'sim/kills:',
    'sim/growth:',
    'sim/moves:',
    'sim/rolling restart',
    'sim/entities: calls keep their order while',
    'sim/registry file: exactly the children',
    'sim/one seed gives one history',
    'sim/topic readers: after crashes',
    'sim/may_move: no match is interrupted while',
    'sim/topics: a worker that moves on before',
    'sim/timers run in virtual time',
    'sim/options change on a running cluster: each partition',
    'sim/owners that were only compared',
    'sim/overload: stored messages reach',
    'sim/pairs of nodes',
)

# A live case is quick if its name begins with one of these: about one for each main feature.
LIVE = (
    'client: starts, looks up, calls',
    'client: goes on with another node',
    'python client: goes on with another node',
    'topics: a Python client publishes',
    'a worker that throws restarts in place',
    'a node that is told to leave hands',
    'every node forwards calls',
    '1,000 states of one node are handed over',
    'nodes with the shared key pair',
    'majority quorum: nodes that leave',
    'durable: no call fails and none is handled twice',
    'durable: a passive instance reads',
    'a family on real nodes',
    'registry file: the log and doctor',
    'hosts: a segfault fails one call',
    'hosts: a Python worker that C++ workers call',
    'entities: hubctl lists them',
    'entities: doctor names waiting messages',
    'checkout: every order ends, and money and stock are exact under faults, on sqlite',
    "monitor: a killed node's children",
)


def is_quick(label, title):
    return title.startswith(LIVE) if label == 'live' else not f'{label}/{title}'.startswith(LONG)

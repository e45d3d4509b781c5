// What the page does with what it is told. All text comes from a cluster and is never read as HTML.
function h(tag, properties, ...inside) {
  const out = Object.assign(document.createElement(tag), properties);
  out.append(...inside.map((one) => typeof one === 'string' ? shown(one) : one));
  return out;
}

const $ = (id) => document.getElementById(id);
const colors = new Map();

/// Each name keeps its colour for as long as the page is open.
function colorOf(name) {
  if (!colors.has(name)) colors.set(name, `var(--n${colors.size % 8})`);
  return colors.get(name);
}

function chip(name) {
  const out = h('span', {className: 'chip'}, h('span', {}, name));
  out.style.setProperty('--mine', colorOf(name));
  return out;
}

const sum = (values) => values.reduce((a, b) => a + b, 0);
const most = (values) => Math.max(...values);
const state = {look: null, chosen: '', paused: false, events: [], waiting: [], drops: new Map(), lookAt: 0, movesShown: []};

// ---------------------------------------------------------------------------------------------- light and dark

function applyTheme() {
  const wanted = new URLSearchParams(location.search).get('theme') || localStorage.getItem('theme') ||
    (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');
  document.documentElement.dataset.theme = wanted;
}
$('theme').addEventListener('click', () => {
  localStorage.setItem('theme', document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark');
  applyTheme();
  repaint();
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { applyTheme(); repaint(); });
applyTheme();

// ------------------------------------------------------------------------------------------------ map and plots

const map = new ClusterMap($('map'), choose);
const plots = [
  new Plot($('plots'), {title: 'Messages in and out', unit: '/s', of: (r) => r.error || r.in_per_s === null ? null : r.in_per_s + r.out_per_s, total: sum}),
  new Plot($('plots'), {title: 'Handled by workers', unit: '/s', of: (r) => r.handled_per_s, total: sum}),
  new Plot($('plots'), {title: 'Loop lag, p99', unit: 'ms', of: (r) => r.lag_ms, total: most}),
  new Plot($('plots'), {title: 'Call latency, p99', unit: 'ms', of: (r) => r.call_p99_ms, total: most}),
];

function repaint() {
  for (const plot of plots) plot.paint();
}

/// A node is chosen with a click, and let go with another one.
function choose(name) {
  state.chosen = state.chosen === name ? '' : name;
  if (state.look) showLook();
  search();
  filterEvents();
}

// ----------------------------------------------------------------------------------------------------- a look

function showLook() {
  const {look} = state;
  document.title = `${shown(look.hub || 'cluster')} – zmq-monitor`;
  $('hub').textContent = shown(look.hub || 'zmq-monitor');
  const alive = look.nodes.filter((row) => row.state !== 'left' && row.state !== 'down');
  for (const row of look.nodes) colorOf(row.node);
  showTotals(alive);
  showFindings(look.findings);
  showMessages(look.messages);
  showLoad(look);
  showHosts(look.hosts);
  showGateways(look.gateways);
  map.show(look, colorOf, state.chosen);
  $('rows').replaceChildren(...look.nodes.filter((row) => row.state !== 'left').map(rowOf));
  for (const row of look.nodes) if (!row.error) state.drops.set(row.node, row.drops);
}

function showTotals(alive) {
  const answering = alive.filter((row) => !row.error);
  const of = (name) => sum(answering.map((row) => row[name] || 0));
  const total = (label, value) => h('div', {}, h('dt', {}, label), h('dd', {}, value));
  const children = most([0, ...answering.map((row) => row.children_total || 0)]);
  $('totals').replaceChildren(total(alive.length === 1 ? 'node' : 'nodes', String(alive.length)),
    total(children === 1 ? 'child' : 'children', compact(children)),
    total('messages/s', compact(of('in_per_s') + of('out_per_s'))), total('calls/s', compact(of('calls_per_s'))),
    total('moving', String(state.look.moves.length)));
  const {entities} = state.look;
  $('entities-card').hidden = !entities;
  if (!entities) return;
  if ($('dead-card').hidden) {
    $('dead-card').hidden = false;
    if (state.tab === 'entities') listDeadLetters();
  }
  $('entities').replaceChildren(total('active', compact(entities.active)), total('stored', compact(entities.stored)),
    total('messages waiting', compact(entities.messages)), total('oldest', entities.messages ? span(entities.oldest_ms) : '–'),
    total('dead letters', compact(entities.dead_letters)));
}

const cell = (className, ...inside) => h('td', {className}, ...inside);
const ms = (value) => value === null || value === undefined ? '–' : quantity(value, 'ms').join(' ');
const bytes = (count) => count < 2 ** 20 ? `${Math.round(count / 2 ** 10)} KiB` : `${Math.round(count / 2 ** 20)} MiB`;
/// A command that the page suggests, ready for a shell.
const command = (...words) => h('code', {},
  words.map((word) => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`).join(' '));
const emptyRow = (text) => h('li', {className: 'empty'}, text);

/// An answer that comes after a newer request is dropped.
async function fillList(list, rows) {
  const turn = list.turn = (list.turn || 0) + 1;
  const found = await rows().catch((error) => [emptyRow(error.message)]);
  if (turn === list.turn) list.replaceChildren(...found);
}

function showMessages(rows) {
  $('messages-card').hidden = rows.length === 0;
  $('messages').replaceChildren(...rows.map((row) => h('tr', {}, cell('', row.type), cell('', row.message), cell('n', compact(row.per_s)),
    cell(row.errors_per_s ? 'n wide bad-text' : 'n wide', compact(row.errors_per_s)), cell('n wide', ms(row.mailbox_ms)),
    cell('n', ms(row.handler_ms)), cell('n wide', ms(row.store_ms)))));
}

/// The hottest children and the slowest calls of the cluster, side by side.
function showLoad({hot, slow}) {
  const child = (row, note) => cell('long', childLink(row.child), h('span', {className: row.error ? 'sub bad' : 'sub'}, note));
  const fill = (id, rows, cells) => {
    $(`${id}-card`).hidden = hot.length + slow.length === 0;
    $(id).replaceChildren(...rows.filter((row) => !state.chosen || row.node === state.chosen).map((row) => h('tr', {}, ...cells(row))));
    if (!$(id).childElementCount) $(id).append(h('tr', {}, cell('', h('span', {className: 'sub'}, rows.length ? 'None of the top ten is on this node.' : 'None.'))));
  };
  fill('hot', hot, (row) => [child(row, row.type), cell('wide long', chip(row.node)), cell('n', `${compact(100 * row.cpu)} %`),
    cell('n', compact(row.per_s)), cell('n wide', compact(row.mailbox))]);
  fill('slow', slow, (row) => [child(row, [row.message, row.error, `${span(row.ago_ms)} ago`].filter(Boolean).join(' · ')),
    cell('wide long', chip(row.node)), cell('n', ms(row.total_ms)), cell('n wide', ms(row.mailbox_ms)), cell('n', ms(row.handler_ms)),
    cell('n wide', ms(row.store_ms))]);
}

function showHosts(hosts) {
  $('hosts-card').hidden = hosts.length === 0;
  $('hosts').replaceChildren(...hosts.filter((host) => !state.chosen || host.node === state.chosen).map((host) => h('tr', {},
    cell('', chip(host.node)), cell('', host.type), cell('', host.child ? childLink(host.child) : '–'), cell('n wide', compact(host.workers)),
    cell('n', host.pid ? `${Math.round(host.memory / 2 ** 20)} MiB` : '–'), cell('n', compact(host.restarts)), cell('wide long', host.last_death))));
}

function showGateways(gateways) {
  const kindOf = ({status, per_s}) => !per_s ? '' : status >= '500' ? 'critical' : status >= '400' ? 'warning' : 'ok';
  const pill = (one) => h('span', {className: `pill ${kindOf(one)}`}, `${one.status}: ${compact(one.per_s)}/s (${compact(one.total)})`);
  $('gateways-card').hidden = gateways.length === 0;
  $('gateways').replaceChildren(...gateways.map((one) => h('tr', {}, cell('', chip(one.node)),
    cell('n', `${compact(one.connections)} of ${compact(one.limit)}`), cell('n', compact(one.streams)), cell('', ...one.responses.map(pill)))));
}

function showFindings(findings) {
  const pill = $('health');
  const worst = findings.length ? findings[0].severity : 'ok';
  const count = (severity, word) => {
    const n = findings.filter((one) => one.severity === severity).length;
    return n ? [`${n} ${word}${severity === 'warning' && n > 1 ? 's' : ''}`] : [];
  };
  pill.className = `pill ${worst}`;
  pill.textContent = [...count('critical', 'critical'), ...count('warning', 'warning')].join(', ') || 'All is well';
  $('findings-card').hidden = findings.length === 0;
  // What several nodes have in common is told once. Digits in quoted names count.
  const groups = new Map();
  for (const one of findings) {
    const key = `${one.check} ${one.text.replace(/[0-9]+/g, '#')} ${one.text.match(/'.*'/)}`;
    if (!groups.has(key)) groups.set(key, {...one, nodes: []});
    if (one.node) groups.get(key).nodes.push(one.node);
  }
  $('findings').replaceChildren(...[...groups.values()].map((one) => h('li', {}, h('span', {className: `pill ${one.severity}`}, one.check),
    h('span', {}, ...one.nodes.map(chip), one.text), h('span', {className: 'advice'}, one.advice))));
}

function rowOf(row) {
  const cell = (text, wide, bad) => h('td', {className: `n${wide ? ' wide' : ''}${bad ? ' bad-text' : ''}`}, text);
  const troubled = row.state !== 'up' || Boolean(row.error);
  const sub = h('span', {className: `sub${troubled ? ' bad' : ''}`}, row.error && row.state === 'up' ? 'does not answer' : noteOfState(row));
  const out = h('tr', {className: row.node === state.chosen ? 'chosen' : '', tabIndex: 0}, h('td', {}, chip(row.node), sub),
    ...(row.error ? [cell('–'), cell('–', true), cell('–', true), cell('–'), cell('–'), cell('–', true), cell('–'), cell('–'), cell('–', true), cell('–', true)] :
      [cell(compact(row.children)), cell(row.cpu === null ? '–' : `${compact(100 * row.cpu)} %`, true),
        cell(row.memory ? bytes(row.memory) : '–', true), cell(compact(row.in_per_s)), cell(compact(row.out_per_s)), cell(compact(row.handled_per_s), true),
        cell(ms(row.lag_ms)), cell(ms(row.call_p99_ms)), cell(compact(row.mailbox), true), cell(compact(row.drops), true, row.drops > (state.drops.get(row.node) ?? row.drops))]));
  out.addEventListener('click', () => choose(row.node));
  out.addEventListener('keydown', (e) => { if (e.key === 'Enter') choose(row.node); });
  return out;
}

function noteOfState(row) {
  const words = [row.up_ms && row.state === 'up' ? `up for ${span(row.up_ms)}` : row.state];
  for (const word of ['drained', 'frozen', 'partitioned']) if (row[word]) words.push(word);
  if (row.locked_by) words.push(`locked by ${row.locked_by}`);
  return words.join(' · ');
}

function span(ms) {
  const minutes = ms / 60_000;
  if (minutes < 1) return `${Math.floor(ms / 1000)} s`;
  if (minutes < 60) return `${Math.floor(minutes)} min`;
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} h` : `${Math.floor(minutes / 1440)} d`;
}

// ------------------------------------------------------------------------------------------------------ events

function clock(us) {
  const at = new Date(us / 1000);
  return `${at.toLocaleTimeString([], {hourCycle: 'h23'})}.${String(at.getMilliseconds()).padStart(3, '0')}`;
}

/// An event names 200 children at most, and says how many there were.
function countOf(event) {
  const said = /: ([0-9]+) child/.exec(event.text);
  return Math.max(event.children.length, said ? Number(said[1]) : 0);
}

/// Explains the child when it is clicked.
function childLink(id) {
  const link = h('a', {href: '#'}, id);
  link.addEventListener('click', (e) => { e.preventDefault(); explain(id); });
  return link;
}

function eventRow(event) {
  // The ids at the end of the text follow as links.
  const text = event.children.length ? event.text.replace(/ \([^()]*\)$/, '') : event.text;
  const what = h('span', {className: 'what'}, h('span', {className: 'part'}, event.part), text);
  const ids = event.children.slice(0, 4);
  ids.forEach((id) => what.append(' ', childLink(id)));
  if (ids.length && countOf(event) > ids.length) what.append(` and ${countOf(event) - ids.length} more`);
  return h('li', {className: event.level}, h('time', {}, clock(event.time_us)), chip(event.node), what);
}

function wanted(event) {
  const text = $('filter').value.toLowerCase();
  if (state.chosen && event.node !== state.chosen) return false;
  return !text || `${event.node} ${event.part} ${event.text} ${event.children.join(' ')}`.toLowerCase().includes(text);
}

function filterEvents() {
  $('stream').replaceChildren(...state.events.filter(wanted).slice(-300).reverse().map(eventRow));
  if (!$('stream').childElementCount) $('stream').append(emptyRow('Nothing yet.'));
}

/// Many may come at once: they are shown together, the newest above.
function takeEvents() {
  const fresh = state.waiting;
  state.waiting = [];
  state.events.push(...fresh);
  if (state.events.length > 1000) state.events.splice(0, state.events.length - 1000);
  const stream = $('stream');
  if (stream.firstElementChild && stream.firstElementChild.className === 'empty') stream.replaceChildren();
  stream.prepend(...fresh.filter(wanted).reverse().map(eventRow));
  while (stream.childElementCount > 300) stream.lastElementChild.remove();
  showMoves(fresh);
}

/// "moved here with its state from b/17…" and the like, told by the node a child came to.
function moveOf(event) {
  if (event.part !== 'moves') return null;
  const from = /(?:moved here.*|taken over) from ([^/]+)\//.exec(event.text);
  return from && {from: from[1], to: event.node, ids: event.children, count: countOf(event), time: event.time_us};
}

function showMoves(events) {
  const grouped = new Map();
  for (const move of events.map(moveOf)) {
    if (!move) continue;
    const key = `${move.from} ${move.to}`;
    if (!grouped.has(key)) grouped.set(key, {...move, count: 0});
    grouped.get(key).count += move.count;
  }
  for (const move of grouped.values()) {
    const label = move.count === 1 ? move.ids[0] : `${move.count} children`;
    if (move.time / 1000 > Date.now() - 10_000) map.move(move.from, move.to, label, move.count);
    state.movesShown.unshift(h('li', {}, h('b', {}, label), ` ${move.from} → ${move.to} `, clock(move.time).slice(0, 8)));
  }
  state.movesShown.splice(5);
  $('moves').replaceChildren(...(state.movesShown.length ? state.movesShown : [h('li', {}, 'No recent moves')]));
}

$('filter').addEventListener('input', filterEvents);
$('pause').addEventListener('click', () => {
  state.paused = !state.paused;
  $('pause').setAttribute('aria-pressed', state.paused);
  $('pause').textContent = state.paused ? 'Resume' : 'Pause';
  if (!state.paused) schedule();
});

function schedule() {
  if (state.paused || state.scheduled || !state.waiting.length) return;
  state.scheduled = true;
  setTimeout(() => { state.scheduled = false; if (!state.paused) takeEvents(); }, 60);
}

// ---------------------------------------------------------------------------------------------------- children

/// The server refuses a fourth question at once, and those of a tab that was just left may still be open.
const openQuestions = new Set();
async function ask(what, query) {
  while (openQuestions.size >= 3) await Promise.race(openQuestions);
  const asked = fetch(`/api/${what}?${new URLSearchParams(query)}`);
  const ended = asked.catch(() => {}).then(() => openQuestions.delete(ended));
  openQuestions.add(ended);
  const answer = await asked;
  if (!answer.ok) throw new Error((await answer.text()).trim() || `status ${answer.status}`);
  return answer.json();
}

async function search() {
  const node = $('of-node');
  node.replaceChildren();
  if (state.chosen) {
    const all = h('button', {type: 'button'}, 'show all');
    all.addEventListener('click', () => choose(state.chosen));
    node.append(chip(state.chosen), all);
  }
  await fillList($('found'), async () => {
    const children = await ask('children', {q: $('search').value.trim(), node: state.chosen});
    const id = $('search').value.trim();
    if (!children.length && /.\/./.test(id)) return [entityRow(id, 'not active', 'look in the store')];
    if (!children.length) return [emptyRow($('search').value ? 'No id contains this text.' : 'No children run here.')];
    return [...children.map(childRow), ...(children.length >= 200 ? [emptyRow('The first 200. Search to see others.')] : [])];
  });
}

function childRow(child) {
  const places = child.instances.map((i) => {
    const out = chip(i.node);
    if (i.state !== 'running' || i.role === 'passive') out.append(h('span', {className: i.state === 'failed' ? 'bad-text' : 'warn-text'}, i.state === 'running' ? i.role : i.state));
    return out;
  });
  const button = h('button', {type: 'button'}, h('span', {className: 'id'}, child.id),
    h('span', {className: 'kind'}, child.type + (child.tag ? ` · ${child.tag}` : '') + (child.durable ? ' · durable' : '') + (child.parent ? ` · of ${child.parent}` : '')),
    h('span', {className: 'where'}, ...(places.length ? places : [h('span', {className: 'bad-text'}, 'nowhere')])));
  button.addEventListener('click', () => explain(child.id));
  return h('li', {}, button);
}

let typing = 0;
$('search').addEventListener('input', () => { clearTimeout(typing); typing = setTimeout(search, 200); });

/// Why a child is where it is.
async function explain(id) {
  const body = $('explain-body');
  state.explained = id;
  $('explain-id').textContent = shown(id);
  body.replaceChildren(h('p', {className: 'aside'}, 'Asking all nodes …'));
  if (!$('explain').open) $('explain').showModal();
  try {
    const child = await ask('explain', {id});
    if (state.explained !== id) return;
    const [facts, ...rest] = explanation(child);
    const inside = h('div', {id: 'inside'});
    body.replaceChildren(facts, inside, ...rest);
    if (child.known) inside.append(h('h3', {}, 'Inside'), await ask('inspect', {id}).then(insideOf, (error) => h('p', {className: 'aside'}, error.message)));
  } catch (error) {
    body.replaceChildren(h('p', {className: 'aside'}, `Request failed: ${error.message}`));
  }
}

/// What `hubctl inspect` shows.
function insideOf(child) {
  const facts = h('dl', {className: 'facts'});
  const fact = (name, ...what) => { if (what.length) facts.append(h('dt', {}, name), h('dd', {}, ...what)); };
  const due = (ms) => ms < 0 ? `${span(-ms)} ago` : `in ${span(ms)}`;
  const {running} = child;
  fact('Activity', running ? `in ${running.place}${running.message ? ` of '${running.message}'` : ''} for ${span(running.ms)}` : child.activity);
  if (child.waiting) fact('Waiting', child.waiting.slice(0, 5).map((one) => `'${one.message}' for ${span(one.ms)}`).join(', ') + (child.waiting_handlers > 5 ? `, and ${child.waiting_handlers - 5} more` : ''));
  if (child.workflow) {
    fact('Workflow', ...workflowOf(child.id, child.workflow));
    facts.append(h('dd', {className: 'whole'}, stepsOf(child.workflow)));
  }
  fact('Mailbox', String(child.mailbox ?? 0));
  fact('Timers', ...(child.timers || []).map((timer) => h('div', {}, due(timer.due_in_ms))));
  fact('Reminders', ...(child.reminders || []).map((one) => h('div', {}, `${one.name} (${one.message}) ${due(one.due_us / 1000 - Date.now())}`)));
  const lines = 'state' in child ? JSON.stringify(child.state, null, 2).split('\n') : [child.state_hex ?? child.state_error ?? 'none'];
  fact(child.state_from === 'store' ? 'Stored state' : 'State', h('pre', {}, ...lines.map((line) => h('div', {}, line))));
  return facts;
}

function explanation(child) {
  if (!child.known) return [h('p', {className: 'aside'}, 'No node knows this child.')];
  const facts = h('dl', {className: 'facts'});
  const fact = (name, ...what) => { if (what.length && what[0] !== '') facts.append(h('dt', {}, name), h('dd', {}, ...what)); };
  fact('Runs on', ...(child.instances.length ? child.instances.map((i) => h('div', {}, chip(i.node), h('span', {className: 'aside'}, ` ${i.state}, ${i.role}, generation ${i.generation}`))) : ['nowhere']));
  if (child.parent) fact('Child of', childLink(child.parent));
  if (child.children_total) fact(child.children_total === 1 ? 'Its child' : `Its ${child.children_total} children`,
    ...child.children.flatMap((id) => [childLink(id), ' ']), child.children_total > child.children.length ? '…' : '');
  const says = Object.entries(child.owners_by_node || {});
  const same = says.every(([, owners]) => owners.join() === says[0][1].join());
  if (says.length && same) fact('Belongs to', ...says[0][1].map(chip));
  else for (const [node, owners] of says) fact(`Belongs to, according to ${node}`, owners.join(', ') || 'nobody');
  for (const [node, why] of Object.entries(child.waits || {})) fact(`Waits, according to ${node}`, why);
  fact('Failure', child.failure || '');
  if (child.crash && child.crash.stack.length) fact('Stack', h('pre', {}, child.crash.stack.join('\n')));
  fact('Started through', child.origin || '');
  fact('Initial nodes', (child.first || []).join(', '));
  fact('Migration target', child.wish || '');
  fact(`Scores of ${child.distribution}`, ...(child.candidates || []).map((c) => h('div', {}, chip(c.node), h('span', {className: 'aside'},
    c.unable ? ` cannot: ${c.unable}` : c.score === undefined ? ` ${c.why}` : ` ${Number(c.score.toPrecision(4))} (${c.why})`))));
  fact('Type', child.type + (child.tag ? `, tag ${child.tag}` : ''));
  if (child.spec) fact('Restart', `${child.spec.restart}, executor ${child.spec.executor}`);
  if (child.durable) fact('Durable', 'its state is in the store');
  const events = (child.events || []).slice(-60).reverse();
  return [facts, h('h3', {}, 'What happened to it'), h('ol', {className: 'stream'}, ...(events.length ? events.map((e) => eventRow({...e, children: []})) :
    [emptyRow('No events remain in the journals of the nodes.')])),
    h('details', {}, h('summary', {}, 'As JSON'), h('pre', {}, JSON.stringify({...child, events: undefined}, null, 2)))];
}

/// For an entity, which may be dormant. No node knows where that runs.
async function inspect(id) {
  state.explained = id;
  const body = await ask('inspect', {id}).then(insideOf, (error) => h('p', {className: 'aside'}, error.message));
  if (state.explained !== id) return;
  $('explain-id').textContent = shown(id);
  $('explain-body').replaceChildren(body);
  if (!$('explain').open) $('explain').showModal();
}

$('close').addEventListener('click', () => $('explain').close());
$('explain').addEventListener('click', (e) => { if (e.target === $('explain')) $('explain').close(); });

// ------------------------------------------------------------------------------------------------------ stream

function live(text, kind) {
  $('live').textContent = text;
  $('live').className = `live ${kind}`;
}

function takeLook(look) {
  state.lookAt = Date.now();
  if (look.error) return live(look.error, 'off');
  live('live', 'on');
  const known = state.look && state.look.nodes.map((n) => `${n.node}/${n.children}`).join();
  const members = (of) => of && of.nodes.map((n) => `${n.node}/${n.state}`).join();
  if (members(state.look) !== members(look)) findTypes();
  state.look = look;
  showLook();
  for (const plot of plots) plot.take(look.time_us / 1000, look.nodes.filter((n) => n.state !== 'left' && n.state !== 'down'), colorOf);
  // The list follows when children come, go or move.
  if (known !== look.nodes.map((n) => `${n.node}/${n.children}`).join()) search();
}

function listen() {
  const source = new EventSource('/events');
  source.addEventListener('look', (e) => takeLook(JSON.parse(e.data)));
  source.addEventListener('happened', (e) => { state.waiting.push(JSON.parse(e.data)); schedule(); });
  source.addEventListener('missed', (e) => {
    state.waiting.push({time_us: Date.now() * 1000, node: 'here', part: 'page', level: 'warn', text: `${e.data} events were missed`, children: []});
    schedule();
  });
  source.addEventListener('error', () => {
    live('not connected, trying again', 'off');
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, 3000);
  });
}

// What stands here for too long is said to be old.
setInterval(() => {
  if (state.lookAt && Date.now() - state.lookAt > 5000) live(`last update ${span(Date.now() - state.lookAt)} ago`, 'off');
}, 1000);

showMoves([]);
filterEvents();
listen();

// The tab "Topics": the patterns, and a graph of worker types and topics. The nodes sample only while it is open.
function topicRow(row) {
  const subscribers = ['worker', 'program', 'client'].filter((kind) => row[`${kind}s`])
    .map((kind) => `${compact(row[`${kind}s`])} ${kind}${row[`${kind}s`] > 1 ? 's' : ''}`).join(', ');
  return h('tr', {}, cell('long', row.pattern), cell('wide', subscribers), cell('wide', ...row.nodes.slice(0, 5).map(chip), row.nodes.length > 5 ? ' …' : ''),
    cell('n', compact(row.delivered_per_s)), cell('n', bytes(row.waiting_bytes)),
    cell(row.missed_per_s ? 'n bad-text' : 'n', compact(row.missed) + (row.missed_per_s ? ` (${compact(row.missed_per_s)}/s)` : '')));
}

/// Each end stands one column to the right of the first end that sends to it. Names order a column, so that it stays still.
function placeEnds(edges) {
  const ends = new Map();
  const endOf = (kind, name) => {
    const key = `${kind} ${name}`;
    if (!ends.has(key)) ends.set(key, {key, kind, name, next: []});
    return ends.get(key);
  };
  const links = edges.map((edge) => ({from: endOf(edge.from_kind, edge.from), to: endOf(edge.to_kind, edge.to), rate: edge.per_s}));
  for (const {from, to} of links) if (from !== to) { from.next.push(to); to.hasSender = true; }
  const all = [...ends.values()].sort((a, b) => a.key.localeCompare(b.key));
  for (const root of [...all.filter((end) => !end.hasSender), ...all]) {
    if ('column' in root) continue;
    root.column = 0;
    for (const queue = [root]; queue.length;) {
      const end = queue.shift();
      for (const next of end.next) if (!('column' in next)) { next.column = end.column + 1; queue.push(next); }
    }
  }
  const rows = [];
  for (const end of all) end.row = (rows[end.column] = (rows[end.column] || 0) + 1) - 1;
  return {all, links, columns: rows.length, rows: most(rows)};
}

function flowGraph(edges) {
  const [BOX, GAP, HIGH, STEP, TOP] = [160, 110, 30, 64, 34];
  const draw = (tag, attributes, ...inside) => {
    const out = document.createElementNS('http://www.w3.org/2000/svg', tag);
    for (const [name, value] of Object.entries(attributes)) out.setAttribute(name, value);
    out.append(...inside.map((one) => typeof one === 'string' ? shown(one) : one));
    return out;
  };
  const {all, links, columns, rows} = placeEnds(edges.slice(0, 40));
  const corner = (end) => [4 + end.column * (BOX + GAP), TOP + end.row * STEP];
  const line = ({from, to, rate}) => {
    const [[x0, y0], [x1, y1]] = [corner(from), corner(to)];
    const isForward = to.column > from.column;
    const points = isForward ?
      [[x0 + BOX, y0 + HIGH / 2], [x0 + BOX + GAP / 2, y0 + HIGH / 2], [x1 - GAP / 2, y1 + HIGH / 2], [x1, y1 + HIGH / 2]] :
      [[x0 + BOX / 3, y0], [x0 + BOX / 3, y0 - 30], [x1 + BOX * 2 / 3, y1 - 30], [x1 + BOX * 2 / 3, y1]];
    const t = isForward ? 0.35 : 0.5;  // edges cross in the middle
    const weights = [(1 - t) ** 3, 3 * t * (1 - t) ** 2, 3 * t ** 2 * (1 - t), t ** 3];
    const [x, y] = [0, 1].map((axis) => points.reduce((sum, point, at) => sum + weights[at] * point[axis], 0));
    return draw('g', {}, draw('path', {d: `M${points[0]}C${points.slice(1).join(' ')}`, 'stroke-width': 1 + Math.log10(1 + rate) / 2, 'marker-end': 'url(#arrow)'}),
      draw('text', {x, y: y + 4, class: 'rate'}, compact(rate)));
  };
  const box = (end) => {
    const [x, y] = corner(end);
    const name = end.kind === 'outside' ? 'programs, clients' : end.kind === 'tag' ? `tag ${end.name}` : end.name || 'unknown ids';
    return draw('g', {class: end.kind}, draw('title', {}, `${end.kind} ${end.name}`), draw('rect', {x, y, width: BOX, height: HIGH, rx: end.kind === 'type' ? 5 : 15}),
      draw('text', {x: x + BOX / 2, y: y + 19}, name.length > 21 ? `${name.slice(0, 20)}…` : name));
  };
  const arrow = draw('marker', {id: 'arrow', viewBox: '0 0 8 8', refX: 7, refY: 4, markerWidth: 9, markerHeight: 9, markerUnits: 'userSpaceOnUse', orient: 'auto'},
    draw('polygon', {points: '0,0 8,4 0,8'}));
  return draw('svg', {width: columns * (BOX + GAP) - GAP + 8, height: TOP + rows * STEP - 20, role: 'img', 'aria-label': 'Rates between worker types and topics'},
    arrow, ...links.map(line), ...all.map(box));
}

/// Each answer takes the second that it measures.
async function showTopics() {
  if (state.watchesTopics) return;
  state.watchesTopics = true;
  const note = (text) => h('p', {className: 'aside'}, text);
  while (state.tab === 'topics') {
    const pause = new Promise((resolve) => setTimeout(resolve, 1000));
    if (!document.hidden) {
      const [graph, rows] = await Promise.all([
        ask('flows', {}).then((edges) => edges.length ? flowGraph(edges) : note('No worker sends or handles messages.'), (error) => note(error.message)),
        ask('topics', {}).then((found) => found.length ? found.slice(0, 200).map(topicRow) : 'No node has a subscriber.', (error) => error.message)]);
      $('flows').replaceChildren(graph);
      $('topics').replaceChildren(...(Array.isArray(rows) ? rows : [h('tr', {}, cell('', h('span', {className: 'sub'}, rows)))]));
    }
    await pause;
  }
  state.watchesTopics = false;
}

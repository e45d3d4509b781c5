// The tab "Entities": what the store has, dormant or not. It is read only on request.
function entityRow(id, kind, where) {
  const button = h('button', {type: 'button'}, h('span', {className: 'id'}, id), h('span', {className: 'kind'}, kind),
    h('span', {className: 'where'}, where));
  button.addEventListener('click', () => inspect(id));
  return h('li', {}, button);
}

/// A full id, such as cart/ada, also chooses its type.
function typeAndKey(select, input) {
  const text = $(input).value.trim();
  const type = [...$(select).options].map((option) => option.value).find((one) => text.startsWith(`${one}/`));
  if (type) $(select).value = type;
  return {type: $(select).value, key: type ? text.slice(type.length + 1) : text};
}

const listStored = () => fillList($('stored'), async () => {
  const id = $('stored-key').value.trim();
  if ([...$('workflow-type').options].some((option) => id.startsWith(`${option.value}/`))) return [emptyRow('That is a workflow: see the tab Workflows.')];
  const page = await ask('entities', typeAndKey('stored-type', 'stored-key'));
  const rows = page.entities.map((one) => entityRow(one.id,
    `revision ${one.revision} · saved ${span(Math.max(0, page.now_us - one.saved_us) / 1000)} ago`, one.node ? chip(one.node) : 'dormant'));
  if (page.next) rows.push(emptyRow(`The first ${rows.length}. Enter a key to see others.`));
  return rows.length ? rows : [emptyRow('No stored entity has such a key.')];
});

const listDeadLetters = () => fillList($('dead'), async () => {
  const page = await ask('dead-letters', {});
  const rows = page.messages.map((one) => {
    const receiver = h('a', {href: '#'}, one.to);
    receiver.addEventListener('click', (e) => { e.preventDefault(); inspect(one.to); });
    return h('li', {}, h('b', {}, one.message), ' for ', receiver, h('div', {className: 'bad-text'}, one.error),
      h('div', {className: 'aside'}, `Sent ${span(Math.max(0, page.now_us - one.sent_us) / 1000)} ago. Retry it with: `,
        command('hubctl', 'messages', 'retry', one.tag)));
  });
  if (page.next) rows.push(emptyRow(`The first ${rows.length}. hubctl messages --dead lists all.`));
  return rows.length ? rows : [emptyRow('None.')];
});

function showStored() {
  if (!$('stored-card').hidden) listStored();
  if (!$('dead-card').hidden) listDeadLetters();
}

$('stored-filter').addEventListener('change', listStored);
$('stored-filter').addEventListener('submit', (e) => { e.preventDefault(); listStored(); });
$('dead-refresh').addEventListener('click', listDeadLetters);

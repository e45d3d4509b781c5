// The tab "Workflows", and the steps of one workflow. It is read only on request, because a query may read all views of its type.
function workflowOf(id, workflow) {
  const advice = {
    blocked: ['Retry it with: ', command('hubctl', 'restart', id)],
    running: ['Cancel it with: ', command('hubctl', 'call', id, 'cancel_workflow')],
  }[workflow.status];
  return [h('div', {className: workflow.error ? 'bad-text' : ''}, `${workflow.status}, version ${workflow.version}` + (workflow.error ? `: ${workflow.error}` : '')),
    h('div', {className: 'aside'}, ...advice || [])];
}

/// Each step has a bar on one time axis, which ends now unless the workflow has ended.
function stepsOf({status, steps}) {
  const times = steps.flatMap((step) => [step.began_us, step.ended_us || step.began_us]);
  const first = times.reduce((a, b) => Math.min(a, b), Infinity);
  const last = times.reduce((a, b) => Math.max(a, b), ['running', 'blocked'].includes(status) ? Date.now() * 1000 : 0);
  const percent = (us) => `${100 * us / Math.max(last - first, 1)}%`;
  const row = (step) => {
    const bar = h('div', {className: `bar${step.error && !step.has_succeeded ? ' failed' : step.ended_us ? '' : ' open'}`, title: `began ${new Date(step.began_us / 1000).toLocaleString()}`});
    Object.assign(bar.style, {marginLeft: percent(step.began_us - first), width: percent((step.ended_us || last) - step.began_us)});
    const took = step.ended_us ? ms((step.ended_us - step.began_us) / 1000) : step.due_us ? `due in ${span(Math.max(0, step.due_us / 1000 - Date.now()))}` : 'open';
    return h('tr', {}, cell('', String(step.position)), cell('', step.name, h('span', {className: 'sub'}, `${step.kind} ${step.peer}`)),
      cell('timeline', bar), cell('', took), cell('', (step.failures ? `${step.failures} × thrown${step.has_succeeded ? ', then succeeded' : ''}. ` : '') + step.error));
  };
  const axis = steps.length ? `${ms((last - first) / 1000)} from ${new Date(first / 1000).toLocaleString()}` : '';
  return h('table', {id: 'steps'}, h('thead', {}, h('tr', {}, ...['', 'Step', axis, 'Took', 'Error'].map((name) => h('th', {scope: 'col'}, name)))),
    h('tbody', {}, ...steps.map(row)));
}

const listWorkflows = () => fillList($('workflows'), async () => {
  const page = await ask('workflows', {...typeAndKey('workflow-type', 'workflow-key'), status: $('workflow-status').value});
  const rows = page.rows.map(({id, view, error}) => entityRow(id,
    view.status === 'pending' ? '' : `version ${view.version} · started ${new Date(view.started).toLocaleString()}`,
    error ? h('span', {className: 'bad-text'}, error) : [view.status_text, view.step].filter(Boolean).join(' · ')));
  if (page.failed > rows.length) rows.push(emptyRow(`The ${rows.length} that started last, of ${page.is_complete ? '' : 'the first '}${page.failed}.`));
  if (page.next) rows.push(emptyRow(`The first ${rows.length}. Enter a key to see later ones.`));
  return rows.length ? rows : [emptyRow('No workflow has this status.')];
});

const countWorkflows = () => fillList($('workflow-counts'), async () =>
  (await ask('workflow-counts', {type: $('workflow-type').value})).map(({status, count, more}) => {
    const button = h('button', {type: 'button', className: 'quiet'}, h('b', {}, more ? `over ${count}` : String(count)), status);
    button.addEventListener('click', () => { $('workflow-status').value = status; listWorkflows(); });
    return button;
  }));

async function showWorkflows() {
  if ($('workflows-card').hidden) return;
  await listWorkflows();
  await countWorkflows();
}

$('workflow-filter').addEventListener('change', (e) => e.target === $('workflow-type') ? showWorkflows() : listWorkflows());
$('workflow-filter').addEventListener('submit', (e) => { e.preventDefault(); showWorkflows(); });

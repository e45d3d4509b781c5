// The tabs. The address names the open one, so that a reload or a link returns to it.
const TABS = {overview: repaint, children: search, load: () => {}, topics: showTopics, entities: showStored, workflows: showWorkflows, gateway: () => {}};

function openTab(name) {
  state.tab = name;
  history.replaceState(null, '', `#${name}`);
  for (const button of $('tabs').children) {
    button.setAttribute('aria-selected', button.value === name);
    $(`tab-${button.value}`).hidden = button.value !== name;
  }
  TABS[name]();
}

/// Offers the types of the cluster in the tabs that need one.
async function findTypes() {
  const types = await ask('types', {}).catch(() => []);
  const offer = (card, select, wanted) => {
    const known = [...$(select).options].map((option) => option.value);
    $(select).append(...types.filter((one) => wanted(one) && !known.includes(one.type)).map((one) => h('option', {value: one.type}, one.type)));
    $(card).hidden = $(select).options.length === 0;
  };
  offer('stored-card', 'stored-type', (one) => one.entity && !one.workflow_version);
  offer('workflows-card', 'workflow-type', (one) => one.workflow_version);
  TABS[state.tab]();
}

$('tabs').append(...Object.keys(TABS).map((name) => {
  const button = h('button', {type: 'button', role: 'tab', value: name}, name[0].toUpperCase() + name.slice(1));
  button.addEventListener('click', () => openTab(name));
  return button;
}));
const tabInAddress = () => Object.hasOwn(TABS, location.hash.slice(1)) ? location.hash.slice(1) : state.tab || 'overview';
addEventListener('hashchange', () => openTab(tabInAddress()));
openTab(tabInAddress());

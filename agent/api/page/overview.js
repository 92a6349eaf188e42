/* The top of the page: what somebody sees who looks for two seconds. */

function drawGlance(all) {
  const present = all.filter((member) => member.status !== 'left');
  const {state, topic, sentence} = judges.reduce((found, judge) => found || judge(present), null);
  setClass($('verdict'), `state ${state}`);
  /* One child, because the heading is a flex box, in which each piece of text would become a column. */
  setContent($('verdict'), [make('span', '', ...sentence)]);
  ui.topic = topic;
  setClass(document.body, lostAt ? 'stale' : '');
  drawConnection();
  if (heardAt) setContent($('about'), ['cluster ', make('bdi', '', agent.cluster), ', as ', called(agent), ' sees it']);
  const counts = states.map((name) => ({name, count: all.filter((member) => member.status === name).length}));
  sync($('counts'), counts, (item) => item.name, makeCount, drawCount);
  /* Tabs show only the first words: so not the sentence, but what differs. */
  const trouble = counts.filter(({name, count}) => count > 0 && urgency[name] < urgency.alive);
  const summary = trouble.map(({name, count}) => `${count} ${name}`).join(', ');
  const health = state === 'alive' ? 'all well' : 'not well';
  document.title = `${lostAt || !heardAt ? 'no connection' : summary || health} · selkie`;
}

function drawConnection() {
  const [state, text] = ui.paused ? ['left', `paused at ${clock.format(Date.now())}`] :
    lostAt ? ['failed', 'connection lost, trying again'] :
      heardAt ? ['alive', 'live'] : ['left', 'connecting'];
  setClass($('connection'), `state end ${state}`);
  setText($('connection'), text);
}

function makeCount({name}) {
  const button = make('button', '', make('strong'), make('span', `state ${name}`, name));
  button.onclick = () => find(ui.find === `state=${name}` ? '' : `state=${name}`);
  return make('li', '', button);
}

function drawCount(item, {name, count}) {
  setText(item.querySelector('strong'), heardAt ? count.toLocaleString('en') : '–');
  setClass(item, count ? '' : 'zero');
  item.firstChild.setAttribute('aria-pressed', ui.find === `state=${name}`);
}

/* The header: the cluster's name, the connection, and the navigation with the number of problems in each view. */

const TABS = ['overview', 'services', 'members', 'elections', 'jobs', 'store', 'events'];

function listProblems(tab, diagnoses) {
  switch (tab) {
  case 'overview': return diagnoses.filter(isProblem);
  case 'services': return [...services.values()].filter(isProblem);
  case 'members': return presentMembers().filter(isProblem);
  case 'elections': return elections.filter(isProblem);
  case 'jobs': return jobs.filter(isProblem);
  case 'store': return diagnoses.filter((diagnosis) => diagnosis.area === 'store' && isProblem(diagnosis));
  default: return listLastHour(lanes[0].types);    /* they are past, and so have no colour */
  }
}

function describeTab(tab, diagnoses) {
  const problems = listProblems(tab, diagnoses), {length} = problems;
  const mayBeMore = tab === 'jobs' && omittedJobCount > 0 && length === jobs.length;
  const meaning = `${tab === 'events' ? 'failure' : 'problem'}${length === 1 ? '' : 's'}`;
  const badge = length > 0 && make('span', `badge ${worstMark(problems) ?? ''}`, formatNumber(length), mayBeMore && '+',
    make('span', 'visually-hidden', ` ${meaning}${tab === 'events' ? ' in the last hour' : ''}`));
  const href = tab === 'overview' ? '#' : fragment({view: tab});
  return make('a', {id: `tab-${tab}`, href, 'aria-current': currentView().tab === tab ? 'page' : null},
    VIEWS[tab].title, ' ', badge);
}

function drawHeader(diagnoses) {
  const [mark, connection] = describeConnection();
  patch($('about'), refreshedAt > 0 && [make('b', '', isolate(agent.cluster)), ' ',
    make('span', 'quiet', 'seen by ', memberLink(members.get(agent.address) ?? agent))]);
  patch($('controls'), make('p', {id: 'connection', class: `state ${mark}`}, connection),
    make('button', {id: 'pause', class: 'plain', 'aria-pressed': Boolean(isPaused()), onclick: togglePause}, 'Pause'));
  patch($('navigation'), TABS.map((tab) => describeTab(tab, diagnoses)));
}

/* A tab shows only a few words, so the title has the counts instead of the findings. */
function drawTitle(diagnoses) {
  const trouble = ['suspect', 'failed'].filter((state) => agent.members?.[state] > 0);
  const summary = [...diagnoses.flatMap(({brief}) => brief || []),
    ...trouble.map((state) => `${agent.members[state]} ${state}`)].join(', ');
  const health = summary || (diagnoses[0]?.mark === 'alive' ? 'healthy' : 'degraded');
  const condition = ui.pausedAt ? 'paused' : link.error || !refreshedAt ? 'disconnected' : health;
  const subject = viewName() === 'overview' ? '' : route[viewName()] ?? currentView().title;
  const title = sanitize(`${subject && `${subject} · cluster: `}${condition} · selkie`);
  if (document.title !== title) document.title = title;
}

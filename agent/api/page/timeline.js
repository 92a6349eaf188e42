/* The last hour on the overview: failures, drains and changes of leader. */

const HOUR_MS = 3600e3;
const LISTED_INCIDENTS = 5;
const lanes = [
  {title: 'Failures', mark: 'failed', types: ['member-failed', 'service-failing', 'service-lost']},
  {title: 'Drains', mark: 'draining', types: ['service-draining', 'maintenance-start']},
  {title: 'Leaders', mark: 'leader', types: ['leader']},
];

const listLastHour = (types) => listIncidents().filter(({type, at}) => at > now() - HOUR_MS && types.includes(type));
const minutesAgo = (time) => Math.min(60, Math.max(0, Math.floor((now() - time) / 60e3)));

/* The agent knows nothing about the time before its start, so the lane is hatched there. */
function describeLane({title, mark, types}) {
  const minutes = groupBy(listLastHour(types), ({at}) => minutesAgo(at));
  const marks = minutes.map(([minute, incidents]) => make('i', {key: minute, class: `state ${mark}`,
    title: `${timeText(incidents[0].at)}: ${incidents.length}`, style: {right: `${minute / .6}%`}}));
  const firstStart = shownEvents().find(({type}) => type === 'agent-start')?.at ?? agentStartedAt;
  const unknown = make('b', {style: {width: `${Math.max(0, 59 - minutesAgo(firstStart)) / .6}%`}});
  return [make('span', '', title), make('div', 'lane', unknown, marks)];
}

function describeTimeline() {
  const incidents = listLastHour([...lanes.flatMap(({types}) => types), 'agent-start', 'agent-stop']);
  return makeCard('timeline', 'Last hour', makeLink({view: 'events'}, 'All events'),
    make('div', {class: 'lanes', 'aria-hidden': true}, lanes.map(describeLane), make('span', ''),
      make('div', 'axis', make('span', '', '60 min ago'), make('span', '', '30'), make('span', '', 'now'))),
    describeCoverage(incidents, 'This agent has recorded no failure, drain or change of leader.'),
    incidents.length > 0 && makeIncidentList('incidents', incidents.slice(0, LISTED_INCIDENTS)));
}

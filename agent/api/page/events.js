/* The list of events, newest first. */

/* The mark and the words of each type. */
const memberEvents = {
  'member-join': ['alive', 'joined'], 'member-update': ['none', 'updated'], 'member-left': ['left', 'left'],
  'member-failed': ['failed', 'failed'], 'member-suspect': ['suspect', 'became suspect'],
  'member-recover': ['alive', 'recovered'], 'member-forgotten': ['none', 'forgotten'],
  'member-impaired': ['warning', 'became impaired'], 'member-impairment': ['alive', 'stopped being impaired'],
  'member-found': ['alive', 'found by this agent'],
  'maintenance-start': ['draining', 'began maintenance'], 'maintenance-end': ['alive', 'ended maintenance'],
};
const serviceEvents = {
  'service-passing': ['alive', 'healthy'], 'service-failing': ['failed', 'failing'],
  'service-draining': ['draining', 'draining'], 'service-removed': ['left', 'removed'],
  'service-lost': ['failed', 'lost'],
};

/* Merges events of one type about members, or about one service, that are close in time. A rack that loses power then
 * takes one line, not 40. */
function groupEvents(subset) {
  const incidents = [], latest = new Map();
  for (const event of subset) {
    const {key, type, at, member, service, cause} = event;
    const topic = service ? `${type} ${cause} ${service.name}` : type, last = latest.get(topic);
    const subject = service ? instanceKey({...service, member}) : member?.address;
    if (last && at - last.at < 5000 && !last.subjects.has(subject)) {
      last.batch.push(event);
      last.subjects.add(subject);
      last.at = at;
    } else {
      incidents.push({key, type, at, batch: [event], subjects: new Set([subject])});
      if (service || memberEvents[type]) latest.set(topic, incidents.at(-1));
    }
  }
  return incidents.sort((a, b) => b.at - a.at || b.key - a.key);
}

const shownEvents = () => ui.pausedAt ? ui.pausedEvents : events;
const groupShownEvents = memoize((shown) => groupEvents(shown));
const listIncidents = () => groupShownEvents(shownEvents(), ui.pausedAt || eventsVersion);

/* Precedes each list of events. Without the stream, the page does not know that the agent has none. */
function describeCoverage(incidents, textIfEmpty) {
  if (link.hasStream === false && !link.error) {
    return make('p', 'state warning', 'The stream of events is interrupted, so the latest events may be missing.');
  }
  return incidents.length === 0 && link.hasStream && make('p', 'quiet', textIfEmpty);
}

function describeEventsView() {
  return [makeTitle('Events', 'as this agent has seen them, with the warnings of its log'),
    make('section', 'card', describeIncidents('events', listIncidents(), PAGE_ROWS))];
}

/* The events of one member, service or election. */
const describeHistory = (isRelevant) => makeCard('history', 'History', null,
  describeIncidents('history-list', groupEvents(shownEvents().filter(isRelevant)), 10));

function describeIncidents(id, incidents, limit) {
  return [describeCoverage(incidents, 'This agent has no such events.'),
    incidents.length > 0 && withLimit(id, incidents, limit, (shown) => makeIncidentList(id, shown))];
}

const makeIncidentList = (id, incidents) => make('ol', {id, class: 'incidents'}, incidents.map((incident) => {
  const {state, title, detail} = describeIncident(incident), {key, at} = incident;
  return make('li', {key}, make('time', {datetime: new Date(at).toISOString()}, timeText(at)),
    make('div', `state ${state}`, title, make('small', '', detail)));
}));

function describeIncident(incident) {
  const {type, batch: [event]} = incident;
  if (serviceEvents[type]) return describeServiceIncident(incident);
  if (memberEvents[type]) return describeMemberIncident(incident);
  if (type === 'agent-start') return {state: 'left', title: 'This agent started'};
  if (type === 'agent-stop') return {state: 'left', title: 'This agent began to stop'};
  if (type === 'leader') return describeLeaderEvent(event);
  if (type === 'log') {
    const title = formatLongText(event.message, event.key, linkMentions);
    return {state: 'none', title, detail: `${event.level} in this agent's log`};
  }
  const payload = event.payload && [': ', formatLongText(event.payload, event.key)];
  return {state: 'none', title: [formatLongText(event.name, event.key), payload],
    detail: [`${type} from `, memberLink(event.member)]};
}

const linkToMemberOf = ({member}) => memberLink(member);

function describeMemberIncident({key, type, at, batch}) {
  const [state, verb] = memberEvents[type], [{member}] = batch;
  if (batch.length > 1) {
    return {state, title: `${count(batch.length, 'member')} ${verb}`, detail: formatList(batch, linkToMemberOf, key)};
  }
  const hasMoved = member.name && membersByName.get(member.name)?.every(({address}) => address !== member.address);
  const title = [memberLink(member), ` ${verb}`, hasMoved && ` at ${member.address}`];
  if (type === 'maintenance-start') return {state, title, detail: isolate(member.maintenance)};
  if (type === 'member-suspect' && member.suspected_by) {
    return {state, title, detail: ['no ack to a probe from ', memberLinkAt(member.suspected_by, at)]};
  }
  return {state, title, detail: type === 'member-failed' && describeAccusers(member, at)};
}

function describeServiceIncident({key, type, batch}) {
  const [{service, member, cause}] = batch, [state, word] = serviceEvents[type];
  if (batch.length === 1) {
    return {state, title: [serviceLink(service.name, service.id), ' on ', memberLink(member), ` is ${word}`],
      detail: cause && describeLoss(cause)};
  }
  const hosts = groupBy(batch, (event) => event.member.address).map(([, [event]]) => event);
  return {state, title: [`${count(batch.length, 'instance')} of `, serviceLink(service.name), ` are ${word}`],
    detail: ['on ', formatList(hosts, linkToMemberOf, key), cause && `; ${describeLoss(cause)}`]};
}

function describeLeaderEvent({member, election}) {
  if (!member) return {state: 'warning', title: ['No leader of ', electionLink(election)]};
  return {state: 'leader', title: [memberLink(member), ' is the leader of ', electionLink(election)]};
}

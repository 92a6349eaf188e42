/* The event timeline, newest first. */

const memberEvents = {
  'member-join': ['alive', 'joined'], 'member-update': ['none', 'updated'], 'member-left': ['left', 'left'],
  'member-failed': ['failed', 'failed'], 'member-suspect': ['suspect', 'became suspect'],
  'member-recover': ['alive', 'recovered'], 'member-forgotten': ['none', 'forgotten'],
  'member-impaired': ['warning', 'became impaired'], 'member-impairment': ['alive', 'stopped being impaired'],
  'member-found': ['alive', 'found by this agent'],
};
const serviceEvents = {
  'service-passing': ['alive', 'healthy'], 'service-failing': ['failed', 'failing'],
  'service-draining': ['draining', 'draining'], 'service-removed': ['left', 'removed'],
  'service-lost': ['failed', 'lost'],
};

/* The timeline has three more kinds than the agent. */
function kindOf({kind, member, isFound, cause}) {
  if (isFound) return 'member-found';
  if (cause) return 'service-lost';
  return kind === 'member-impairment' && member.impaired ? 'member-impaired' : kind;
}

/* Merges events of one kind about members, or about one service, that are close in time. A rack that loses power then
 * takes one line, not 40. */
function groupEvents() {
  const incidents = [], latest = new Map();
  for (const event of ui.pausedEvents || events) {
    const {id, member, service, cause} = event, time = localTime(event.time), kind = kindOf(event);
    const topic = service ? `${kind} ${cause} ${service.name}` : kind, last = latest.get(topic);
    const subject = service ? instanceKey({...service, member}) : member && member.address;
    if (last && time - last.time < 5000 && !last.subjects.has(subject)) {
      last.events.push(event);
      last.subjects.add(subject);
      last.time = time;
    } else {
      incidents.push({id, kind, time, events: [event], subjects: new Set([subject])});
      if (service || memberEvents[kind]) latest.set(topic, incidents.at(-1));
    }
  }
  return incidents.sort((a, b) => b.time - a.time);
}

function drawEvents() {
  const incidents = groupEvents();
  reconcile($('events'), incidents.slice(0, ui.incidents), ({id}) => id, makeTimelineItem,
    (item, incident) => drawTimelineItem(item, incident.time, describeIncident(incident)));
  $('older').hidden = incidents.length <= ui.incidents;
}

function makeTimelineItem() {
  return make('li', '', make('time'), make('div', '', make('span'), make('small')));
}

function drawTimelineItem(item, time, {state, title, detail}) {
  const [what, more] = item.lastChild.children;
  setText(item.firstChild, timeText(time));
  item.firstChild.dateTime = new Date(time).toISOString();
  setClass(what, `state ${state}`);
  setContent(what, title);
  setContent(more, detail);
}

function describeIncident({kind, events: batch}) {
  const [event] = batch;
  if (serviceEvents[kind]) return describeService(kind, batch);
  if (kind === 'leader') return describeLeader(event);
  if (!memberEvents[kind]) return {state: 'none', ...kind === 'log' ? describeLog(event) : describeMessage(event)};
  const [state, verb] = memberEvents[kind];
  if (batch.length === 1) return {state, title: [memberLink(event.member), ` ${verb}`], detail: describeCause(event)};
  return {state, title: [`${batch.length} members ${verb}`], detail: formatList(batch, linkToMemberOf)};
}

const linkToMemberOf = ({member}) => memberLink(member);

function describeService(kind, batch) {
  const [{service, member, cause}] = batch, [state, word] = serviceEvents[kind];
  const causes = cause ? [describeLoss(cause)] : [];
  if (batch.length === 1) {
    const offered = members.get(member.address)?.services || [];
    const hasSiblings = offered.some((other) => other.name === service.name && other.id !== service.id);
    const subject = serviceLink(service.name, hasSiblings ? service.id : service.name);
    return {state, title: [subject, ' on ', memberLink(member), ` is ${word}`], detail: causes};
  }
  const hosts = groupBy(batch, (event) => event.member.address).map(([, [event]]) => event);
  return {state, title: [`${batch.length} instances of `, serviceLink(service.name), ` are ${word}`],
    detail: ['on ', ...formatList(hosts, linkToMemberOf), ...causes.map((text) => `; ${text}`)]};
}

function describeLeader({member, election}) {
  const title = member ? [memberLink(member), ' is the leader'] : ['No leader'];
  return {state: 'none', title: election ? [...title, ' of ', make('bdi', '', election)] : title, detail: []};
}

function describeMessage({kind, name, payload, member}) {
  const title = [formatLongText(name), ...payload ? [': ', formatLongText(payload)] : []];
  return {title, detail: [`${kind} from `, memberLink(member)]};
}

function describeLog({level, message}) {
  return {title: [formatLongText(message, linkMentions)], detail: [`${level} in this agent's log`]};
}

function describeCause({kind, member}) {
  if (!member.suspected_by) return [];
  if (kind === 'member-suspect') return ['no ack to a probe from ', memberLinkAt(member.suspected_by)];
  return describeAccusers(member);
}

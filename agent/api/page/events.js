/* The event timeline, newest first. */

const memberEvents = {
  'member-join': ['alive', 'joined'], 'member-update': ['none', 'updated'], 'member-left': ['left', 'left'],
  'member-failed': ['failed', 'failed'], 'member-suspect': ['suspect', 'became suspect'],
  'member-recover': ['alive', 'recovered'], 'member-forgotten': ['none', 'forgotten'],
};
const serviceEvents = {
  'service-passing': ['alive', 'is healthy'], 'service-failing': ['suspect', 'is failing its health checks'],
  'service-draining': ['left', 'is draining'],
};

/* Merges member events of one kind that are close in time, so that a rack that loses power takes one line, not 40. */
function groupEvents() {
  const incidents = [];
  for (const event of events.values()) {
    const {id, kind, member} = event, time = localTime(event.time);
    const last = memberEvents[kind] && incidents.findLast((incident) => incident.kind === kind);
    if (last && time - last.time < 5000 && !last.addresses.has(member.address)) {
      last.events.push(event);
      last.addresses.add(member.address);
      last.time = time;
    } else incidents.push({id, kind, time, events: [event], addresses: new Set(member && [member.address])});
  }
  return incidents.sort((a, b) => b.time - a.time);
}

function drawEvents() {
  const incidents = groupEvents();
  reconcile($('events'), incidents.slice(0, ui.incidents), ({id}) => id, makeIncident, drawIncident);
  $('older').hidden = incidents.length <= ui.incidents;
}

function makeIncident() {
  return make('li', '', make('time'), make('div', '', make('span'), make('small')));
}

function drawIncident(item, incident) {
  const {state, title, detail} = describeIncident(incident);
  const [what, more] = item.lastChild.children;
  setText(item.firstChild, timeText(incident.time));
  item.firstChild.dateTime = new Date(incident.time).toISOString();
  setClass(what, `state ${state}`);
  setContent(what, title);
  setContent(more, detail);
}

function describeIncident({kind, events: batch}) {
  const [event] = batch;
  if (serviceEvents[kind]) return describeService(event);
  if (kind === 'leader') return describeLeader(event);
  if (!memberEvents[kind]) return {state: 'none', ...kind === 'log' ? describeLog(event) : describeMessage(event)};
  const [state, verb] = memberEvents[kind];
  const names = batch.map(({member}) => nameElement(member));
  if (names.length === 1) return {state, title: [names[0], ` ${verb}`], detail: describeReporters(event)};
  return {state, title: [`${names.length} members ${verb}`], detail: formatList(names)};
}

function describeService({kind, service, member}) {
  const [state, verb] = serviceEvents[kind];
  return {state, title: [make('bdi', '', service.name), ' on ', nameElement(member), ` ${verb}`], detail: []};
}

function describeLeader({member}) {
  return {state: 'none', title: member ? [nameElement(member), ' is the leader'] : ['No leader'], detail: []};
}

function describeMessage({kind, name, payload, member}) {
  const title = payload ? [freeText(name), ': ', freeText(payload)] : [freeText(name)];
  return {title, detail: [`${kind} from `, nameElement(member)]};
}

const describeLog = ({level, message}) => ({title: [freeText(message)], detail: [`${level} in this agent's log`]});

/* Payloads can be thousands of bytes long, so show only the beginning. */
const freeText = (text) => make('bdi', 'free', text.length > 100 ? `${text.slice(0, 100)}…` : text);

function describeReporters({kind, member}) {
  const [first, ...confirmers] = reporters(member).map(nameElementAt);
  if (!first) return [];
  if (kind === 'member-suspect') return ['no ack to a probe from ', first];
  return ['suspected by ', first, ...(confirmers.length ? ['; confirmed by ', ...formatList(confirmers)] : [])];
}

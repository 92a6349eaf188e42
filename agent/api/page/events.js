/* The event timeline, newest first. */

const memberEvents = {
  'member-join': ['alive', 'joined'], 'member-update': ['none', 'updated'], 'member-left': ['left', 'left'],
  'member-failed': ['failed', 'failed'], 'member-suspect': ['suspect', 'became suspect'],
  'member-recover': ['alive', 'recovered'], 'member-forgotten': ['none', 'forgotten'],
  'member-impaired': ['warning', 'became impaired'], 'member-impairment': ['alive', 'stopped being impaired'],
};
const serviceEvents = {
  'service-passing': ['alive', 'healthy'], 'service-failing': ['failed', 'failing'],
  'service-draining': ['draining', 'draining'], 'service-removed': ['left', 'removed'],
};

/* Merges events of one kind about members, or about one service, that are close in time. A rack that loses power then
 * takes one line, not 40. */
function groupEvents() {
  const incidents = [], latest = new Map();
  for (const event of events) {
    const {id, member, service} = event, time = localTime(event.time);
    const kind = event.kind === 'member-impairment' && member.impaired ? 'member-impaired' : event.kind;
    const topic = service ? `${kind} ${service.name}` : kind, last = latest.get(topic);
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
  if (serviceEvents[kind]) return describeService(batch);
  if (kind === 'leader') return describeLeader(event);
  if (!memberEvents[kind]) return {state: 'none', ...kind === 'log' ? describeLog(event) : describeMessage(event)};
  const [state, verb] = memberEvents[kind];
  const names = batch.map(({member}) => nameElement(member));
  if (names.length === 1) return {state, title: [names[0], ` ${verb}`], detail: describeReporters(event)};
  return {state, title: [`${names.length} members ${verb}`], detail: formatList(names)};
}

function describeService(batch) {
  const [{kind, service, member}] = batch, [state, word] = serviceEvents[kind], name = make('bdi', '', service.name);
  if (batch.length === 1) {
    const {services = []} = members.get(member.address) || {};
    const hasSiblings = services.some((other) => other.name === service.name && other.id !== service.id);
    const subject = hasSiblings && service.id ? make('bdi', '', service.id) : name;
    return {state, title: [subject, ' on ', nameElement(member), ` is ${word}`], detail: []};
  }
  const hosts = groupBy(batch, (event) => event.member.address).map(([, [event]]) => nameElement(event.member));
  return {state, title: [`${batch.length} instances of `, name, ` are ${word}`], detail: ['on ', ...formatList(hosts)]};
}

function describeLeader({member, election}) {
  const title = member ? [nameElement(member), ' is the leader'] : ['No leader'];
  return {state: 'none', title: election ? [...title, ' of ', make('bdi', '', election)] : title, detail: []};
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

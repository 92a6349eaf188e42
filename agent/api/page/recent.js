/* The recent events, as the agent's stream gives them, and the agent's own starts and stops. */

const KEPT_EVENTS = 1000;    /* of each part, as in the agent's history */
const LOSS_TOLERANCE_MS = 1000;    /* the time of a loss is from its member's clock */

const events = [];            /* oldest first, each with a `type` and a local time `at` */
const unhealthyServices = new Map();   /* by instance that is not passing: the `kind` and `run` of its latest event */
const mentionedMembers = new Map();    /* by address: the latest event of each member, in this run of the agent */
let eventsVersion = 0;
let lastEvent = {run: null, number: 0};
let agentStartedAt = 0;
let lastUptimeMs = Infinity;
let stoppedAt = null;         /* when the agent has last begun to leave */

const instanceKey = ({member, id, name}) => `${memberKey(member)} ${id || name}`;

function partOf({service, type}) {
  if (service) return type === 'service-failing' || type === 'service-lost' ? 'failure' : 'service';
  return type === 'log' ? 'log' : 'other';
}

/* A deployment or a noisy log must not displace the failures. */
function dropOldEvents() {
  const kept = groupBy(events, partOf).flatMap(([, part]) => part.slice(-KEPT_EVENTS)).sort((a, b) => a.key - b.key);
  events.splice(0, events.length, ...kept);
}

function addEvent(event) {
  events.push({...event, key: eventsVersion++});
  if (events.length > 4 * KEPT_EVENTS + 100) dropOldEvents();    /* the margin makes that rare */
}

/* The uptime is that of some moment between the request and the response. It also drifts against the browser's clock,
 * so a start is new only if the uptime has fallen, or if it cannot have been before the previous refresh. */
function recordStart(uptimeMs, {askedAt, answeredAt}) {
  const isNew = uptimeMs < lastUptimeMs || askedAt - uptimeMs > refreshedAt;
  lastUptimeMs = uptimeMs;
  if (!isNew) return;
  agentStartedAt = answeredAt - uptimeMs;
  addEvent({type: 'agent-start', at: agentStartedAt});
}

/* A new member reports each of its services as passing. Show that event only if the service has recovered. Nor
 * does a member that is gone need a line for each of its instances. A new run of the agent reports again
 * what the previous run has reported. */
function classifyServiceEvent({kind, service, member, cause}, run) {
  const key = instanceKey({...service, member}), before = unhealthyServices.get(key);
  if (kind === 'service-removed' && ['failed', 'left'].includes(member.status)) return null;
  if (kind === 'service-passing') return unhealthyServices.delete(key) ? kind : null;
  unhealthyServices.set(key, {kind, run});
  if (before?.kind === kind && before.run !== run && kind !== 'service-removed') return null;
  return cause ? 'service-lost' : kind;
}

/* A new agent reports a join for each member that it learns of. A generation and a run are both start times. */
function classifyMemberEvent({kind, member}, run) {
  const before = mentionedMembers.get(member.address);
  if (kind === 'member-forgotten') mentionedMembers.delete(member.address);
  else mentionedMembers.set(member.address, member);
  if (kind === 'member-join' && !before && !member.self && member.generation < run) return 'member-found';
  if (kind === 'member-impairment' && member.impaired) return 'member-impaired';
  if (kind === 'member-update' && inMaintenance(member) !== inMaintenance(before ?? {})) {
    return inMaintenance(member) ? 'maintenance-start' : 'maintenance-end';
  }
  return kind;
}

/* An agent that leaves tells its handlers that there is no leader, whoever leads. */
function isCausedByStop({kind, member, time}, run) {
  return kind === 'leader' && !member && stoppedAt !== null && run <= stoppedAt && stoppedAt <= Date.parse(time);
}

function classifyEvent(event, run) {
  if (event.service) return classifyServiceEvent(event, run);
  return event.kind.startsWith('member-') ? classifyMemberEvent(event, run) : event.kind;
}

function recordStop({time}) {
  if (stoppedAt === Date.parse(time)) return;
  stoppedAt = Date.parse(time);
  addEvent({type: 'agent-stop', at: localTime(time)});
  /* A stream that begins during the stop has the past events first. */
  const kept = events.filter((event) => !isCausedByStop(event, event.run));
  events.splice(0, events.length, ...kept);
}

/* A new stream can repeat past events. An id is the run of the agent, and a number that rises. */
function recordEvent(event) {
  if (event.kind === 'stopping') {
    recordStop(event);
    return;
  }
  const [run, number] = event.id.split('-').map(Number);
  if (run === lastEvent.run && number <= lastEvent.number) return;
  if (run !== lastEvent.run) mentionedMembers.clear();
  lastEvent = {run, number};
  const type = classifyEvent(event, run);
  if (type && !isCausedByStop(event, run)) addEvent({...event, type, run, at: localTime(event.time)});
}

/* The agent may learn the cause of a loss only after it has sent the removal. A loss can also overtake the instance's
 * registration, and says nothing about a removal before that. */
function markLosses() {
  const keyOf = (memberAddress, {name, address}) => `${memberAddress} ${name.toLowerCase()} ${address}`;
  const byInstance = new Map(lostInstances.filter(({cause}) => cause !== 'member-failed')
    .map((lost) => [keyOf(lost.member_address, lost), lost]));
  for (let i = events.length - 1; i >= 0 && byInstance.size > 0; i--) {
    const event = events[i], key = event.service && keyOf(event.member.address, event.service);
    const loss = event.type === 'service-removed' && byInstance.get(key);
    if (loss && event.at >= localTime(loss.since) - LOSS_TOLERANCE_MS) {
      Object.assign(event, {type: 'service-lost', cause: loss.cause});
      eventsVersion++;
    }
    byInstance.delete(key);    /* only the instance's latest event can be about this loss */
  }
}

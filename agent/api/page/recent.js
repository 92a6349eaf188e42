/* The recent events, as the agent's stream gives them. */

const MAX_EVENTS = 1000;

const events = [];            /* oldest first */
const unhealthyServices = new Set();   /* the key of each instance that is not passing */
const mentionedMembers = new Set();    /* the addresses in the member events of this run of the agent */
let lastEvent = {run: null, number: 0};

/* A new member reports each of its services as passing. Show that event only if the service has recovered. Nor
 * does a member that is gone need a line for each of its instances. */
function isNoteworthy({kind, service, member}) {
  if (!service) return true;
  const key = instanceKey({...service, member});
  if (kind === 'service-removed' && ['failed', 'left'].includes(member.status)) return false;
  if (kind === 'service-passing') return unhealthyServices.delete(key);
  unhealthyServices.add(key);
  return true;
}

/* A new agent reports a join for each member that it learns of. A generation and a run are both start times. */
const joinedBeforeAgent = ({kind, member}, run) => kind === 'member-join' && !member.self && member.generation < run;

/* A new stream can repeat past events. An id is the run of the agent, and a number that rises. */
function recordEvent(event) {
  const [run, number] = event.id.split('-').map(Number);
  if (run === lastEvent.run && number <= lastEvent.number) return;
  if (run !== lastEvent.run) mentionedMembers.clear();
  lastEvent = {run, number};
  if (event.kind.startsWith('member-')) {
    event.isFound = !mentionedMembers.has(event.member.address) && joinedBeforeAgent(event, run);
    if (event.kind === 'member-forgotten') mentionedMembers.delete(event.member.address);
    else mentionedMembers.add(event.member.address);
  }
  if (isNoteworthy(event)) events.push(event);
  if (events.length > MAX_EVENTS) events.shift();
}

/* The event of a crashed instance only says that the instance was removed. The list of lost instances has the cause,
 * which the event keeps after the instance is back. */
function markLosses() {
  const keyOf = (memberAddress, {name, address}) => `${memberAddress} ${name.toLowerCase()} ${address}`;
  const causes = new Map(lostInstances.filter(({cause}) => cause !== 'member-failed')
    .map((lost) => [keyOf(lost.member_address, lost), lost.cause]));
  for (let i = events.length - 1; i >= 0 && causes.size > 0; i--) {
    const event = events[i], key = event.service && keyOf(event.member.address, event.service);
    if (event.kind === 'service-removed' && causes.has(key)) event.cause = causes.get(key);
    causes.delete(key);    /* only the instance's latest event can be about this loss */
  }
}

/* The instances in the view of a member or a service: which are in DNS, and why the others are not. */

const NOT_CHECKED = 'not checked yet';    /* the reason of a starting instance without a result */
const OTHER_ROLE = 'in another role';     /* the condition of an instance that is not in use, but no problem */

const conditionMarks = {lost: 'failed', failing: 'failed', starting: 'left', draining: 'draining', departed: 'left',
  [OTHER_ROLE]: 'left', passing: 'alive'};
const losses = {
  'member-failed': ['its member failed', 'Start or reconnect that machine.'],
  'command-failed': ['its command failed', 'Read its output on that machine, and start it again.'],
  'ttl-expired': ['its TTL expired', 'Start the program that has registered it.'],
  'check-failed': ['removed for its failing check', 'Repair the server, and register it again.'],
};
/* The values of `dns_reason` that are not conditions. */
const dnsReasons = {
  'left-out': ['out of rotation', 'It returns by itself when its member has recovered.'],
  'may-be-replaced': ['withheld: it may be a primary whose successor is cut off', 'Repair the network.'],
  'local-address': ['its address is of use only on its own machine', 'Give it an address that others can reach.'],
  'invalid-name': ['DNS cannot express the name of its service or host', 'Rename it if clients use DNS.'],
  unavailable: ['this agent does not answer yet, or is revoked', ''],
};
const reasons = new Map();    /* why instances fail or warn, by member address; each is an object by instance */
const reasonPoll = {startedAt: 0, isPending: false, warned: new Set()};

const isWarned = ({health, warning}) => health === 'passing' && Boolean(warning);
const failsWhileDrained = (instance) => conditionOf(instance) === 'draining' && instance.health === 'failing';
const describeLoss = (cause) => Object.hasOwn(losses, cause) ? losses[cause][0] : cause;

function conditionOf({state, health, in_other_role: hasOtherRole}) {
  if (hasOtherRole) return OTHER_ROLE;
  return state === 'failing' && health === 'starting' ? 'starting' : state;
}

/* The filters of the route are patterns. */
async function loadInstances(filter, text) {
  const pattern = encodeURIComponent(text.replace(/[*?[\\]/g, '\\$&'));
  const answer = await get(`v1/services?stale=true&${filter}=${pattern}`);
  return {instances: [...answer.lost, ...answer.services]};
}

const toInstances = memoize((listed) => {
  const order = Object.keys(conditionMarks), instances = listed.map((instance) => {
    const owner = {name: instance.member, address: instance.member_address};
    const member = isListed(owner) ? members.get(owner.address) : owner;
    return {...instance, member, condition: conditionOf(instance), rank: sortKey(nameOf(member))};
  });
  return instances.sort((a, b) => order.indexOf(a.condition) - order.indexOf(b.condition) || compare(a.rank, b.rank));
});
const listInstances = () => isLoaded() && loaded.instances ? toInstances(loaded.instances) : [];

/* ---- Reasons ---- */

const hasReason = (instance) =>
  instance.condition !== OTHER_ROLE && (['failing', 'starting'].includes(instance.health) || isWarned(instance));

/* A reason is under the instance's ID, its endpoint, or the name of a service that has only one instance. */
function reasonOf(instance) {
  if (instance.self) return instance.reason;
  const {member, id, endpoint, name} = instance, known = reasons.get(member.address) || {};
  const isSibling = (other) => other !== instance && other.member.address === member.address && other.name === name;
  const isAmbiguous = () => listInstances().some((other) => isSibling(other) && hasReason(other));
  /* A warning must not pass for the reason of a later failure, nor a failure for that of a later warning. */
  if (isWarned(instance) !== reasonPoll.warned.has(instanceKey(instance))) return undefined;
  const label = [`id=${id}`, endpoint || id, name].find((text) => Object.hasOwn(known, text));
  if (label === undefined || (label === name && isAmbiguous())) return undefined;
  const isOutdated = known[label] === NOT_CHECKED && instance.health !== 'starting';
  return isOutdated ? undefined : known[label];
}

/* Only its own member knows why an instance fails. All members answer a poll, so poll only while a reason is shown. */
async function pollReasons() {
  const explained = listInstances().filter((instance) => hasReason(instance) && !instance.self);
  if (explained.length === 0) reasons.clear();
  if (explained.length === 0 || reasonPoll.isPending) return;
  const isComplete = () => explained.slice(0, PAGE_ROWS).every(reasonOf), waited = Date.now() - reasonPoll.startedAt;
  if (waited < viewPollInterval() / 5 || (waited < viewPollInterval() && isComplete())) return;
  Object.assign(reasonPoll, {startedAt: Date.now(), isPending: true});
  const warned = new Set(explained.filter(isWarned).map(instanceKey)), answers = await poll('v1/reasons');
  answers?.members.forEach((answer) => answer.reasons && reasons.set(answer.address, answer.reasons));
  if (answers) reasonPoll.warned = warned;
  reasonPoll.isPending = false;
  drawSoon();
}

/* ---- Rows ---- */

/* Without `id=`, an ID can also select a whole service. An instance whose record this agent lacks has no `endpoint`:
 * its `id` is then its endpoint, and its real ID is not known. */
function adviseOnDrain({id, endpoint, member}) {
  if (member.program) return 'Only the program that offers it can end the drain.';
  return ['To end it, run ', makeCommandFor('selkie undrain', endpoint ? `id=${id}` : id), ' there.'];
}

/* Returns what the instance does, why, and the next step. */
function explainCondition(instance) {
  const {condition, maintenance, drain_reason: drainReason} = instance;
  switch (condition) {
  case 'lost': return ['lost', describeLoss(instance.cause), losses[instance.cause]?.[1]];
  case 'failing': return ['failing', reasonOf(instance) || 'its member has given no reason yet'];
  case 'starting': return ['starting', reasonOf(instance)];
  case 'departed': return ['its member has left'];
  case OTHER_ROLE: return ['not in use', 'its server is in another role'];
  case 'draining':
    if (inMaintenance(instance)) return ['in maintenance', maintenance, 'To end it, run `selkie undrain --all` there.'];
    return ['draining', drainReason, adviseOnDrain(instance)];
  default:
    if (!isWarned(instance)) return ['passing'];
    return ['passing with a warning', reasonOf(instance), 'It stays in use until the check fails.'];
  }
}

/* Returns what DNS does with the instance, unless its condition says that, and the next step. */
function explainVerdict({condition, member, dns_returned: isReturned, dns_reason: reason}) {
  if (isReturned && condition === 'lost') return ['DNS keeps it, because only gossip may be cut'];
  if (isReturned && condition !== 'passing') return ['DNS falls back to it, because no instance passes'];
  if (!Object.hasOwn(dnsReasons, reason)) return [];
  const [words, advice] = dnsReasons[reason];
  const cause = reason === 'left-out' ? `: its member is ${member.impaired ? 'impaired' : 'unresponsive'}` : '';
  return [words + cause, advice];
}

/* The time is when this agent first saw the condition, which may have begun before a restart or behind a cut. */
function describeCondition(instance) {
  const {condition} = instance, since = localTime(instance.dns_since);    /* NaN unless it is a time */
  const [what, why, advice] = explainCondition(instance), [verdict, dnsAdvice] = explainVerdict(instance);
  const isUnused = condition === 'passing' && !instance.dns_returned;
  const mark = isUnused || (condition === 'passing' && isWarned(instance)) ? 'warning' : conditionMarks[condition];
  const failsUnnoticed = condition === 'draining' && instance.health === 'failing';
  return [make('p', `state ${mark}`, make('b', '', what), why && [': ', isolate(why)], verdict && `, but ${verdict}`,
    failsUnnoticed && [', and failing: ', isolate(reasonOf(instance) || 'no reason yet')]),
  since > 0 && makeNote(sinceText(since, true)), make('p', 'advice', formatAdvice(dnsAdvice ?? advice ?? ''))];
}

/* The ID of a lost instance is known only if the loss has kept it. */
function describeEndpoint({id, instance_id: keptId, address, condition}) {
  const shownId = condition === 'lost' ? keptId : id;
  return [address && make('bdi', 'endpoint', address), shownId && makeNote('ID ', isolate(shownId))];
}

function describeDetails({tags = [], meta = {}, checks = [], strict}) {
  const checkMarks = {passing: 'alive', warning: 'warning', starting: 'left', critical: 'failed'};
  const line = (label, parts) => parts.length > 0 && make('p', '', make('span', 'quiet', `${label} `), parts);
  const describeCheck = ({name, type, status}) =>
    make('p', `state ${checkMarks[status]}`, make('span', 'quiet', `${type} check `), isolate(name), `: ${status}`);
  return [line('tags', formatTags(tags)),
    line('metadata', formatTags(Object.entries(meta).map(([key, value]) => `${key}=${value}`))),
    checks.map(describeCheck), strict && line('option', ['strict'])];
}

const memberColumn = {title: 'Member', cell: ({member}) => memberLink(member)};
const serviceColumn = {title: 'Service', cell: ({name}) => serviceLink(name)};

/* The agent lists only the latest losses, so a service also gives the number of its instances that DNS omits. */
function describeInstances(instances, firstColumn, omittedCount) {
  const columns = [firstColumn, {title: 'State', cell: describeCondition}, {title: 'Address', cell: describeEndpoint},
    {title: 'Weight', cell: ({weight}) => weight}, {title: 'Details', cell: describeDetails}];
  const describeCount = ({length}, total) =>
    total > length ? `${formatNumber(length)} of ${count(total, 'instance')} are listed` : count(length, 'instance');
  const card = (id, title, subset, total) => subset.length > 0 && makeCard(id, title,
    make('p', 'quiet', describeCount(subset, total)), makeTable(`${id}-list`, columns, subset, instanceKey));
  return make('div', {id: 'instances'},
    card('omitted', 'Not in DNS', instances.filter((instance) => !instance.dns_returned), omittedCount),
    card('returned', 'In DNS', instances.filter((instance) => instance.dns_returned)));
}

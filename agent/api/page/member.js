/* The view of one member: its problems, instances, facts and history. */

const HISTORY_LIMIT = 10;    /* events in a response of /v1/why */
const FAILURE_KINDS = ['partition', 'member-failed', 'member-suspect'];    /* these findings also name the accusers */
/* The view has its own sentences for these findings, which name only a few of their members. */
const RESTATED_KINDS = ['healthy', 'member-problem', 'member-impaired', 'maintenance', 'member-revoked', 'key-trusted',
  'duplicate-names'];

let why = {subject: null};    /* the request to /v1/why for the open member, with its `answer` */

/* Each refresh of the cluster is followed by one of the history, so a pause stops both. The request has the name if
 * possible, because a member can return at another address. */
async function pollHistory(member) {
  if (why.subject !== route.member) why = {subject: route.member};
  const request = why, query = member?.name || route.member;
  if ((request.refreshedAt === refreshedAt && request.query === query) || refreshedAt === 0) return;
  Object.assign(request, {refreshedAt, query});
  const answer = await get(`v1/why?member=${encodeURIComponent(query)}`)
    .catch(({status}) => status === 404 ? {members: [], events: []} : null);
  if (answer && request.query === query) request.answer = {...answer, query};
  draw();
}

/* Takes a name or an address, like `selkie why`. The list lacks members that have left, if they are many, and those
 * that the agent has forgotten. */
function findOpenMember() {
  if (members.has(route.member)) return members.get(route.member);
  const isOpen = ({name, address}) => [name, address, address.replace(/:\d+$/, '')].includes(route.member);
  const listed = [...members.values()].filter(isOpen), {members: known = [], events: past = []} = why.answer || {};
  if (listed.length > 0) return listed.find(isLive) || listed[0];
  const unlisted = known.find(isOpen), mentioned = past.map(({member}) => member).findLast(isOpen);
  if (unlisted) return toMember(unlisted);
  return formerMembers.find(isOpen) || (mentioned ? toFormerMember(mentioned) : null);
}

function drawMemberView() {
  const member = findOpenMember();
  pollHistory(member);
  const hasHistory = member && why.answer?.query === why.query && why.answer;
  $('facts-section').hidden = !member;
  $('history-section').hidden = !hasHistory;
  drawDetail(member ? describeMemberSubject(member) : describeUnknown('member', route.member, Boolean(why.answer)));
  if (member) drawFacts(member);
  if (hasHistory) drawHistory(member, why.answer.events);
}

/* Includes what the member has lost at an earlier address. */
function listInstancesOf(member) {
  const offered = listOffered(member);
  const earlier = formerMembers.filter((former) => former !== member && former.name && former.name === member.name);
  return [...offered, ...listLostInstances([member, ...earlier], offered)].sort(compareConditions);
}

function describeMemberSubject(member) {
  const instances = listInstancesOf(member);
  const problems = [...diagnoseMember(member), ...diagnoseInstances(member, instances), ...listFindingsOf(member)];
  const hasWarning = problems.some(({state}) => state === 'failed' || state === 'warning');
  const state = member.status === 'alive' && hasWarning ? 'warning' : markOf(member);
  return {kind: 'member', name: nameOf(member), state, sentence: describeStatus(member), problems,
    instances: isFormer(member) && instances.length === 0 ? null : instances};
}

function describeStatus(member) {
  if (isFormer(member)) return ['This agent no longer lists the member.'];
  const since = member.since ? ` since ${timeText(member.since)}, ${ago(member.since)}` : '';
  const accusers = describeAccusers(member);
  return [...capitalize([member.status]), since, ...accusers.length > 0 ? ['; ', ...accusers] : [], '.'];
}

const isOwnProblem = (member, {kind}) => member.self && kind === member.problem;

function listFindingsOf(member) {
  const concerns = ({kind}) =>
    FAILURE_KINDS.includes(kind) ? member.status !== 'alive' : !RESTATED_KINDS.includes(kind);
  const names = ({text}) => splitWords(text).some((word) => findMentioned(word) === member);
  return findings.filter((finding) => isOwnProblem(member, finding) || (concerns(finding) && names(finding)))
    .map(showFinding);
}

/* The other live members with this member's name. */
const listDuplicates = ({name, address}) =>
  (name && membersByName.get(name) || []).filter((other) => isLive(other) && other.address !== address);

function diagnoseMember(member) {
  const problems = [], isAlive = member.status === 'alive';
  const add = (state, topic, sentence, advice) => problems.push({state, topic, sentence, advice});
  if (member.problem && !findings.some((finding) => isOwnProblem(member, finding))) {
    add('warning', 'problem', [`It reports a local problem: ${member.problem}.`], 'Run `selkie status` there.');
  }
  if (member.impaired) {
    add('warning', 'impaired', ['It is impaired by packet loss, repeated outages or pauses.'],
      '`journalctl -u selkie -p warning` there has the reason.');
  }
  const duplicates = listDuplicates(member);
  if (isLive(member) && duplicates.length > 0 && findings.some(({kind}) => kind === 'duplicate-names')) {
    const linkToAddress = (other) => makeLink(memberHref(other), other.address);
    add('warning', 'duplicate', ['Its name is also in use at ', ...formatList(duplicates, linkToAddress), '.']);
  }
  if (isAlive && staysUnreachable(member)) add('warning', 'silent', ['It is unreachable from this agent.']);
  if (isAlive && keepsDisagreeing(member)) add('failed', 'view', ['It sees a different member list from this agent.']);
  if (inMaintenance(member)) {
    const reason = member.maintenance ? [': ', make('bdi', '', member.maintenance)] : [];
    add('draining', 'maintenance', ['It is in maintenance', ...reason, '.'], '`selkie undrain --all` there ends it.');
  }
  if (member.revoked) add('failed', 'revoked', ['Its credential is revoked.']);
  else if (trustsKey(member)) add('left', 'key', ['It still trusts the shared key.']);
  return problems;
}

function diagnoseInstances(member, instances) {
  const broken = instances.filter(({condition}) => conditions[condition].state === 'failed');
  const warned = instances.filter((instance) => isInUse(instance) && instance.warning);
  if (member.status === 'failed') return [];
  return [...broken.length > 0 ? [diagnosis('failed', 'instances', `Instances: ${countConditions(broken)}.`)] : [],
    ...warned.length > 0 ? [diagnosis('warning', 'checks', `Instances: ${warned.length} with a warning.`)] : []];
}

/* The agent knows each election's leader, but only its own votes. */
function describeElectionsOf(member) {
  return elections.flatMap(({name, leader, quorum, state}) => {
    const leads = leader && isSameMember(leader, member);
    if (!leads && !(member.self && quorum)) return [];
    const role = make('span', 'quiet', ` · ${leads ? `term ${leader.term}` : state}`);
    return [make('p', '', leads ? 'leads ' : 'votes in ', make('bdi', '', name), role)];
  });
}

function drawFacts(member) {
  const text = (value) => value ? [make('bdi', '', value)] : [];
  const roles = describeElectionsOf(member);
  const facts = [
    ['Address', text(member.address)],
    ['Version', text(versionOf(member) || 'unknown')],
    ['RTT', text(member.self ? 'this agent' : milliseconds(member.rtt_s))],
    ['Credential', text(member.certified_name)],
    ['Tags', member.pairs.length > 0 ? formatTags(member.pairs) : text(!isFormer(member) && 'none')],
    ['Elections', roles.length > 0 || elections.length === 0 ? roles : ['leads none']],
  ].filter(([, value]) => value.length > 0);
  reconcile($('facts'), facts, ([label]) => label, ([label]) => make('div', '', make('dt', '', label), make('dd')),
    (item, [, value]) => setContent(item.lastChild, value));
}

/* The events of `selkie why NAME`, without those of another live member with that name. */
function drawHistory(member, past) {
  const others = new Set(listDuplicates(member).map(({address}) => address)), isCut = past.length >= HISTORY_LIMIT;
  const lines = past.filter((event) => event.member.name === member.name && !others.has(event.member.address))
    .map((event, index) => ({event, index, time: localTime(event.time)}))
    .filter(({time}) => !ui.pausedAt || time <= ui.pausedAt);
  setText($('history-note'), isCut ? 'the latest events' : '');
  reconcile($('history'), lines, ({index}) => index, makeTimelineItem, (item, {event, index, time}) => {
    const isFound = index === 0 && joinedBeforeAgent(event, lastEvent.run), {address} = event.member;
    /* Without the earlier events, the agent's first contact looks like a return after a failure. */
    const [state, verb] = isFound && isCut ? ['alive', 'seen alive'] : memberEvents[kindOf({...event, isFound})];
    const title = [...capitalize([verb]), address === member.address ? '' : ` at ${address}`];
    drawTimelineItem(item, time, {state, title, detail: describeAccusers(event.member)});
  });
}

/* The view of one member: its problems, instances, facts and history. */

let why = {address: null};    /* the request to /v1/why for the open member, with its `answer` */

/* Each refresh of the cluster is followed by one of the history, so a pause stops both. */
async function pollHistory() {
  if (why.address !== route.member) why = {address: route.member};
  const request = why;
  if (request.refreshedAt === refreshedAt || refreshedAt === 0) return;
  request.refreshedAt = refreshedAt;
  try {
    request.answer = await get(`v1/why?member=${encodeURIComponent(request.address)}`);
  } catch (error) {
    if (error.status === 404) request.answer = {members: [], events: []};
  }
  draw();
}

/* The list lacks members that have left, if they are many, and those that the agent has forgotten. */
function findOpenMember() {
  const isOpen = ({address}) => address === route.member;
  if (members.has(route.member)) return members.get(route.member);
  const unlisted = why.answer?.members.find(isOpen), mentioned = why.answer?.events.at(-1)?.member;
  if (unlisted) return toMember(unlisted);
  return formerMembers.find(isOpen) || (mentioned && isOpen(mentioned) ? toFormerMember(mentioned) : null);
}

function drawMemberView() {
  pollHistory();
  const member = findOpenMember();
  $('facts-section').hidden = !member;
  $('history-section').hidden = !member || !why.answer;
  drawDetail(member ? describeMemberSubject(member) : describeUnknown('member', route.member, Boolean(why.answer)));
  if (member) drawFacts(member);
  if (member && why.answer) drawHistory(why.answer.events);
}

function describeMemberSubject(member) {
  const instances = services.flatMap(({problems, inUse, otherRoles}) => [...problems, ...inUse, ...otherRoles])
    .filter((instance) => instance.member.address === member.address).sort(compareConditions);
  const problems = [...diagnoseMember(member), ...diagnoseInstances(member, instances)];
  const hasWarning = problems.some(({state}) => state === 'failed' || state === 'warning');
  const state = member.status === 'alive' && hasWarning ? 'warning' : markOf(member);
  return {kind: 'member', name: nameOf(member), state, sentence: describeStatus(member), problems, instances};
}

function describeStatus(member) {
  if (member.status === 'forgotten') return ['This agent no longer lists the member.'];
  const since = member.since ? ` since ${timeText(member.since)}, ${ago(member.since)}` : '';
  const accusers = describeAccusers(member);
  return [...capitalize([member.status]), since, ...accusers.length > 0 ? ['; ', ...accusers] : [], '.'];
}

function diagnoseMember(member) {
  const problems = [], isAlive = member.status === 'alive';
  const add = (state, topic, sentence, advice) => problems.push({state, topic, sentence, advice});
  const ownFinding = member.self && findings.find(({kind}) => kind === member.problem);
  if (ownFinding) {
    problems.push(showFinding(ownFinding));
  } else if (member.problem) {
    add('warning', 'problem', [`It reports a local problem: ${member.problem}.`], 'Run `selkie status` there.');
  }
  if (member.impaired) {
    add('warning', 'impaired', ['It is impaired by packet loss, repeated outages or pauses.'],
      '`journalctl -u selkie -p warning` there has the reason.');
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
  if (broken.length === 0 || member.status === 'failed') return [];
  return [diagnosis('failed', 'instances', `Instances: ${countConditions(broken)}.`)];
}

/* The agent knows each election's leader, but only its own votes. */
function describeElectionsOf(member) {
  return elections.flatMap(({name, leader, quorum, state}) => {
    const leads = leader?.address === member.address;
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
    ['Version', text(versions.get(member.address) || 'unknown')],
    ['RTT', text(member.self ? 'this agent' : milliseconds(member.rtt_s))],
    ['Credential', text(member.certified_name)],
    ['Tags', member.pairs.length > 0 ? formatTags(member.pairs) : ['none']],
    ['Elections', roles.length > 0 || elections.length === 0 ? roles : ['leads none']],
  ].filter(([, value]) => value.length > 0);
  reconcile($('facts'), facts, ([label]) => label, ([label]) => make('div', '', make('dt', '', label), make('dd')),
    (item, [, value]) => setContent(item.lastChild, value));
}

/* The same events in the same order as `selkie why`. */
function drawHistory(past) {
  const lines = past.map((event, index) => ({event, index, time: localTime(event.time)}))
    .filter(({time}) => !ui.pausedAt || time <= ui.pausedAt);
  reconcile($('history'), lines, ({index}) => index, makeTimelineItem, (item, {event, index, time}) => {
    const isFound = index === 0 && joinedBeforeAgent(event, lastEvent.run);
    const [state, verb] = memberEvents[kindOf({...event, isFound})];
    drawTimelineItem(item, time, {state, title: capitalize([verb]), detail: describeAccusers(event.member)});
  });
}

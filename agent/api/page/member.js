/* The view of one member: its own problems, its instances, votes and jobs, and its history. */

/* The member's own data does not show these findings. The others would also name other members' problems. */
const MENTIONING_KINDS = ['no-instances', 'no-voters', 'members-flap', 'clock-skew'];

async function loadMember() {
  const explain = get(`v1/why?member=${encodeURIComponent(route.member)}`)
    .catch((error) => error.status === 404 ? {members: [], events: []} : Promise.reject(error));
  const name = route.generation ? '' : route.member;
  const [why, {instances}] = await Promise.all([explain, loadInstances('member', name)]);
  return {why, instances};
}

/* Takes a name or an address, like `selkie why`. The list lacks members that have left, if they are many, and those
 * that the agent has forgotten. */
function findOpenMember() {
  const {members: known = [], events: past = []} = isLoaded() && loaded.why || {};
  const all = [...members.values(), ...known.map((member) => toMember(member)), ...formerMembers,
    ...past.map(({member}) => toFormerMember(member)).reverse()];
  if (route.generation) {
    return all.find(({address, generation = 0}) => address === route.member && `${generation}` === route.generation);
  }
  const named = all.filter(({name}) => name === route.member);
  const found = named.length > 0 ? named :
    all.filter(({address}) => address === route.member || address.replace(/:\d+$/, '') === route.member);
  return found.find(({address}) => address === route.at) ?? found.find(isLive) ?? found[0];
}

/* A URL can have an address. The view then stays with that member, whoever gets the address later. */
function pinOpenMember() {
  const member = viewName() === 'member' && findOpenMember();
  if (member && member.name !== route.member) replaceRoute(memberRoute(member));
}

/* The other live members with this member's name. */
const listDuplicates = ({name, address}) =>
  (name && membersByName.get(name) || []).filter((other) => isLive(other) && other.address !== address);

/* A named member keeps its history and its losses when it returns at another address. */
function makeOwnerTest(member) {
  const others = new Set(listDuplicates(member).map(({address}) => address));
  return (other) => member.name ? other.name === member.name && !others.has(other.address) :
    !other.name && other.address === member.address;
}

/* The agent lists no instances of a member that has left. */
function listInstancesOf(member, isOwn) {
  const described = member.status === 'left' && loaded.why.members.find(({address}) => address === member.address);
  const departed = (described?.services ?? []).map((instance) => ({...instance, member, condition: 'departed'}));
  return [...listInstances().filter((instance) => isOwn(instance.member)), ...departed];
}

function describeMemberView() {
  const member = findOpenMember();
  if (!member) return describeUnknown('member', route.member);
  const isOwn = makeOwnerTest(member), instances = isLoaded() ? listInstancesOf(member, isOwn) : [];
  const problems = [...diagnoseMember(member), ...diagnoseInstances(member, instances), ...listFindingsOf(member)];
  const isAlive = member.status === 'alive';
  const mark = isAlive && !isLoaded() ? 'left' : isAlive && problems.some(isProblem) ? 'warning' : member.mark;
  return [makeSubjectBanner({kind: 'member', name: nameOf(member), mark, sentence: describeStatus(member), problems}),
    isLoaded() ? describeInstances(instances, serviceColumn) : makeLoading(),
    make('div', {key: 'more', class: 'columns'}, makeCard('details', 'Details', null, describeFacts(member, isOwn)),
      describeHistory((event) => event.member && isOwn(event.member)))];
}

function describeStatus(member) {
  if (isFormer(member)) return 'This agent no longer lists the member.';
  if (member.status === 'absent') return 'Absent: it has not returned since this agent restarted.';
  const accusers = describeAccusers(member, member.since ?? now());
  return [capitalize([member.status]), member.since && ` ${sinceText(member.since, isOlderThanAgent(member))}`,
    accusers.length > 0 && ['; ', accusers], '.'];
}

const isOwnProblem = (member, {kind}) => member.self && kind === member.problem;

function listFindingsOf(member) {
  const names = ({text}) => splitWords(text).some((word) => findMentioned(word) === member);
  const concerns = (finding) => MENTIONING_KINDS.includes(finding.kind) && names(finding);
  return findings.filter((finding) => isOwnProblem(member, finding) || concerns(finding)).map(diagnoseFinding);
}

/* A command acts on all members that have its argument as their name, address or IP address. */
function selectMember({name, address}) {
  const isUnique = name && membersByName.get(name)?.length === 1 && !/:|^[\d.]+$/.test(name);
  return isUnique ? name : address;
}

function diagnoseMember(member) {
  const problems = [], isAlive = member.status === 'alive', testPaths = makeLink({view: 'network'}, 'Test the paths.');
  const add = (mark, key, sentence, advice) => problems.push({mark, key, sentence, advice: formatAdvice(advice)});
  if (member.mark === 'failed') {
    add('failed', 'failed', 'It is down, or the network does not reach it.', ['Start its agent or program. If it is ' +
      'gone for good, run ', makeCommandFor('selkie force-leave', selectMember(member)), '.']);
  }
  if (member.problem && !findings.some((finding) => isOwnProblem(member, finding))) {
    add('warning', 'problem', `It reports a local problem: ${member.problem}.`,
      'Only its own agent has the details, so run `selkie status` there.');
  }
  if (member.impaired) {
    add('warning', 'impaired', 'It is impaired by packet loss, repeated outages or pauses.',
      '`journalctl -u selkie -p warning` there has the reason.');
  }
  const duplicates = listDuplicates(member);
  if (isLive(member) && duplicates.length > 0 && findings.some(({kind}) => kind === 'duplicate-names')) {
    const linkToAddress = (other) => makeLink(memberRoute(other), other.address);
    add('warning', 'duplicate', ['Its name is also in use at ', formatList(duplicates, linkToAddress, 'twins'), '.'],
      pageAdvice['duplicate-names'].text);
  }
  if (isAlive && staysUnreachable(member)) add('warning', 'silent', 'It is unreachable from this agent.', testPaths);
  if (isAlive && keepsDisagreeing(member)) {
    add('failed', 'view', 'It sees a different member list from this agent.', testPaths);
  }
  if (inMaintenance(member)) {
    add('draining', 'maintenance', ['It is in maintenance', member.maintenance && [': ', isolate(member.maintenance)],
      '.'], 'To end that, run `selkie undrain --all` there.');
  }
  if (member.revoked) add('failed', 'revoked', 'Its credential is revoked.', pageAdvice['member-revoked'].text);
  else if (trustsKey(member)) add('left', 'key', 'It still trusts the shared key.');
  return problems;
}

function diagnoseInstances(member, instances) {
  const words = {lost: ['failed', 'lost'], failing: ['failed', 'failing'], warning: ['warning', 'with a warning'],
    draining: ['draining', 'drained']};
  const kindOf = (instance) => instance.condition === 'passing' && isWarned(instance) ? 'warning' : instance.condition;
  const isExplained = (kind) => member.mark === 'failed' || (kind === 'draining' && inMaintenance(member));
  return groupBy(instances, kindOf).filter(([kind]) => words[kind] && !isExplained(kind)).map(([key, {length}]) =>
    ({key, mark: words[key][0], sentence: `It has ${count(length, 'instance')} ${words[key][1]}.`}));
}

function describeVotes(member) {
  return elections.flatMap(({name, voter_list: voters}) => voters.filter((voter) => isSameMember(voter, member))
    .map(({voter_state: state}) => make('p', {key: name}, electionLink(name), `: ${state}`)));
}

function describeJobsOf(isOwn) {
  const ranThere = (run) => run && isOwn(runnerOf(run));
  const lines = jobs.filter((job) => [job.last, ...job.running].some(ranThere)).map((job) => {
    const run = job.running.find(ranThere) ?? job.last;
    return make('li', {key: job.name}, jobLink(job.name), `: ${run.state}, started ${ago(localTime(run.started))}`);
  });
  return lines.length > 0 && withLimit('member-jobs', lines, 10, (shown) => make('ul', {id: 'member-jobs'}, shown));
}

/* An agent always has a name. */
function describeKind(member) {
  if (member.program) return 'a program with the library';
  if (member.self) return 'this agent';
  return member.name ? 'an agent' : 'not known yet';
}

function describeFacts(member, isOwn) {
  const votes = describeVotes(member), isKnown = !isFormer(member);
  return makeFacts([
    ['Kind', isKnown && describeKind(member)],
    ['Address', member.address],
    ['Version', versionOf(member) || 'unknown'],
    ['RTT', !member.self && isLive(member) && milliseconds(member.rtt_s)],
    ['Credential', member.certified_name && isolate(member.certified_name)],
    ['Tags', member.pairs.length > 0 ? formatTags(member.pairs) : isKnown && 'none'],
    ['Votes', votes.length > 0 ? votes : elections.length > 0 && 'in no election'],
    ['Jobs', isLoaded() && jobs.length > 0 && (describeJobsOf(isOwn) || 'none has its last run here')],
  ]);
}

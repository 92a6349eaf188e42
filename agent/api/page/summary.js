/* The summary: a headline with the most severe finding, and a line for each other finding. */

/* These explain the same symptoms, so only the first that applies is shown. */
const networkDiagnoses = [diagnoseIsolation, diagnoseOutage, diagnoseConvergence];
const memberDiagnoses = [diagnoseFailures, diagnoseSuspicions, diagnosePaths];
const OUTAGE_WINDOW_MS = 30000;    /* failures within this window probably have a common cause */

/* `topic` does not change when only a time in the sentence does, so screen readers announce each condition once. */
const diagnosis = (state, topic, ...sentence) => ({state, topic, sentence});
const withStatus = (subset, status) => subset.filter((member) => member.status === status);

/* A network problem comes first, because it is the cause of the others. Then come the problems that users notice. */
function diagnoseAll(present, services) {
  const first = (diagnoses) => diagnoses.reduce((found, diagnose) => found || diagnose(present), null);
  const connection = diagnoseConnection(), network = first(networkDiagnoses);
  if (connection) return [connection];
  if (agent.credential && agent.credential.revoked) return [diagnoseOwnRevocation()];
  const problems = [network, diagnoseUnavailable(services), diagnoseLeaders(), !network && first(memberDiagnoses),
    diagnoseImpaired(present), diagnoseLostInstances(services), diagnoseFailingInstances(services),
    diagnoseFailedJobs(), diagnoseOverdueJobs(), diagnoseQuorums(), ...diagnoseStore(), ...diagnoseCredentials(),
    diagnoseAgent()].filter(Boolean);
  return [...problems.length ? problems : [diagnoseHealthy(present)], diagnoseMaintenance(present),
    diagnoseSharedKey(present), diagnoseRevokedMembers()].filter(Boolean);
}

function diagnoseConnection() {
  if (lostAt === null) return refreshedAt ? null : diagnosis('left', 'connecting', 'Connecting to the agent');
  if (refreshedAt === 0) return diagnosis('left', 'lost', 'The agent is not responding.');
  return diagnosis('left', 'lost', `The agent has not responded for ${age(refreshedAt)}. `,
    `Showing data from ${clock.format(refreshedAt)}.`);
}

function diagnoseIsolation(present) {
  const others = present.filter((member) => !member.self);
  if (others.length < 2 || withStatus(others, 'failed').length < others.length) return null;
  return diagnosis('failed', 'isolated', `All ${others.length} other members are unreachable: `,
    'this agent is probably cut off from the network.');
}

/* Looks for members that failed at about the same time as the latest failure. */
function diagnoseOutage(present) {
  const last = Math.max(...present.map((member) => member.status === 'failed' && member.since || 0));
  const subset = withStatus(present, 'failed').filter((member) => member.since > last - OUTAGE_WINDOW_MS);
  if (subset.length < 3) return null;
  if (subset.length > present.length / 2) {
    const alive = withStatus(present, 'alive').length;
    return diagnosis('failed', `minority ${alive}`, `Only ${alive} of ${present.length} members are alive: `,
      'this agent may be on the minority side of a network partition.');
  }
  return diagnosis('failed', `outage ${subset.length}`, ...capitalize(describeMembers(subset)),
    ` failed together ${ago(last)}: possible network partition.`);
}

function diagnoseConvergence(present) {
  const others = withStatus(present, 'alive').filter(keepsDisagreeing);
  if (others.length === 0) return null;
  return diagnosis('failed', `split ${others.length}`, ...capitalize(describeMembers(others)),
    others.length === 1 ? ' sees' : ' see', ' a different member list from this agent: possible network partition.');
}

const describeSuspects = (suspects) =>
  [...capitalize(describeMembers(suspects)), suspects.length === 1 ? ' is suspect' : ' are suspect'];

function diagnoseFailures(present) {
  const failed = withStatus(present, 'failed').sort((a, b) => (b.since || 0) - (a.since || 0));
  if (failed.length === 0) return null;
  const single = failed.length === 1, seen = single ? reporters(failed[0]) : [];
  const when = failed[0].since ? `${single ? '' : ', most recently'} ${ago(failed[0].since)}` : '';
  const suspects = withStatus(present, 'suspect');
  return diagnosis('failed', `failed ${[...failed, ...suspects].map(nameOf)}`, ...formatList(failed.map(nameElement)),
    ` failed${when}`, ...(seen.length ? ['; reported by ', ...formatList(seen.map(nameElementAt))] : []), '.',
    ...(suspects.length ? [' ', ...describeSuspects(suspects), '.'] : []));
}

function diagnoseSuspicions(present) {
  const suspects = withStatus(present, 'suspect');
  if (suspects.length === 0) return null;
  const by = suspects.length === 1 && suspects[0].suspected_by;
  return diagnosis('suspect', `suspect ${suspects.map(nameOf)}`, ...describeSuspects(suspects),
    ...(by ? [': no ack to a probe from ', nameElementAt(by), '.'] : [': no ack to probes.']));
}

/* A member that this agent cannot reach stays alive as long as other members can reach it. */
function diagnosePaths(present) {
  const silent = withStatus(present, 'alive').filter(staysUnreachable);
  if (silent.length === 0) return null;
  return diagnosis('suspect', `silent ${silent.length}`, 'All members are alive, but ', ...describeMembers(silent),
    silent.length === 1 ? ' is' : ' are', ' unreachable from this agent: a network path may be broken.');
}

const listNames = (items) => formatList(items.map(({name}) => make('bdi', '', name)));
const namesOf = (items) => items.map(({name}) => name).join();

/* `brief` is for the title of the tab. */
function diagnoseUnavailable(services) {
  const down = services.filter(({inUse}) => inUse.length === 0), single = down.length === 1;
  if (down.length === 0) return null;
  const served = down.filter(hasFallback), what = served.length > 0 ? 'no passing instance' : 'no instance in use';
  const fallback = single ? [' DNS still hands out its instances.'] :
    [' DNS still hands out instances of ', ...listNames(served), '.'];
  return {brief: `${single ? down[0].name : count(down.length, 'service')} down`,
    ...diagnosis('failed', `down ${namesOf(down)}`, ...listNames(down),
      single ? ` has ${what}: ${countProblems(down[0])}.` : ` have ${what}.`, ...served.length > 0 ? fallback : [])};
}

function diagnoseLostInstances(services) {
  const lostOf = ({problems}) => problems.filter(({condition}) => condition === 'lost');
  const degraded = services.filter((service) => service.inUse.length > 0 && lostOf(service).length > 0);
  if (degraded.length === 0) return null;
  const lost = degraded.flatMap(lostOf);
  return diagnosis('suspect', `lost ${namesOf(degraded)} ${lost.length}`, ...listNames(degraded),
    degraded.length === 1 ? ' has' : ' have', ` lost ${count(lost.length, 'instance')}.`);
}

/* "The job backup has failed." */
function diagnoseJobs(subset, topic, singular, plural) {
  if (subset.length === 0) return null;
  const single = subset.length === 1;
  return {brief: `${count(subset.length, 'job')} ${topic}`,
    ...diagnosis('suspect', `jobs ${topic} ${namesOf(subset)}`, single ? 'The job ' : 'The jobs ', ...listNames(subset),
      ` ${single ? singular : plural} ${topic}.`)};
}

function diagnoseFailedJobs() {
  return diagnoseJobs(jobs.filter(({failing, state}) => failing && state !== 'unrecorded'), 'failed', 'has', 'have');
}

function diagnoseOverdueJobs() {
  return diagnoseJobs(jobs.filter(({overdue}) => overdue), 'overdue', 'is', 'are');
}

function diagnoseFailingInstances(services) {
  const failingOf = ({problems}) => problems.filter(({condition}) => condition === 'failing');
  const degraded = services.filter((service) => service.inUse.length > 0 && failingOf(service).length > 0);
  if (degraded.length === 0) return null;
  const hosts = [...new Set(degraded.flatMap(failingOf).map(({member}) => member))];
  return diagnosis('suspect', `failing ${namesOf(degraded)} ${hosts.length}`, ...listNames(degraded),
    degraded.length === 1 ? ' is failing its' : ' are failing their', ' health checks on ',
    ...formatList(hosts.map(nameElement)), '.');
}

/* "the cluster", or "the elections db and cron" */
function describeElections(subset) {
  const named = subset.filter(({name}) => name), unnamed = named.length < subset.length ? ['the cluster'] : [];
  if (named.length === 0) return unnamed;
  return [...unnamed.map((text) => `${text} and `), `the election${named.length > 1 ? 's' : ''} `, ...listNames(named)];
}

function diagnoseLeaders() {
  const vacant = elections.filter(({leader}) => !leader);
  if (vacant.length === 0) return null;
  return {brief: 'no leader',
    ...diagnosis('failed', `vacant ${namesOf(vacant)}`, ...capitalize(describeElections(vacant)),
      vacant.length === 1 ? ` has no leader: ${describeVoters(vacant[0])}.` : ' have no leader.')};
}

function diagnoseQuorums() {
  const weak = elections.filter(hasWeakQuorum);
  if (weak.length === 0) return null;
  return diagnosis('suspect', `quorum ${namesOf(weak)}`, 'The quorum of ', ...describeElections(weak),
    ' is not a majority: a network partition can cause split brain.');
}

function diagnoseMaintenance(present) {
  const subset = present.filter(inMaintenance), single = subset.length === 1;
  if (subset.length === 0) return null;
  return diagnosis('draining', `maintenance ${namesOf(subset)}`, ...capitalize(describeMembers(subset)),
    single ? ' is' : ' are', ' in maintenance',
    ...single && subset[0].maintenance ? [': ', freeText(subset[0].maintenance)] : [], '.');
}

function diagnoseImpaired(present) {
  const subset = present.filter(({impaired}) => impaired);
  if (subset.length === 0) return null;
  return diagnosis('suspect', `impaired ${namesOf(subset)}`, ...capitalize(describeMembers(subset)),
    subset.length === 1 ? ' is' : ' are', ' impaired by packet loss, an outage or pauses in the last minute.');
}

function diagnoseAgent() {
  if (!agent.impairment || agent.impaired) return null;
  return diagnosis('suspect', 'missing acks', 'This agent is missing acks, so it may suspect healthy members.');
}

function diagnoseHealthy(present) {
  const allAgree = present.every(({address}) => views.has(address) && agrees(address));
  return diagnosis('alive', 'healthy', present.length === 1 ? 'This agent is the only member.' :
    `Healthy: all ${present.length} members are alive${allAgree ? ' and agree on the member list' : ''}.`);
}

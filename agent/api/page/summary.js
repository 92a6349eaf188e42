/* The one-line summary. The first diagnosis that applies is shown, so they are ordered by severity. */

const diagnoses = [
  diagnoseConnection, diagnoseIsolation, diagnoseOutage, diagnoseConvergence, diagnoseFailures, diagnoseSuspicions,
  diagnosePaths, diagnoseServices, diagnoseAgent, diagnoseHealthy,
];
const OUTAGE_WINDOW_MS = 30000;    /* failures within this window probably have a common cause */

/* `topic` does not change when only a time in the sentence does, so screen readers announce each condition once. */
const diagnosis = (state, topic, ...sentence) => ({state, topic, sentence});
const withStatus = (subset, status) => subset.filter((member) => member.status === status);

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

function diagnoseServices(present) {
  const failing = ({services}) => services.filter(({state}) => state === 'failing').map((service) => service.name);
  const [name] = present.flatMap(failing);
  if (!name) return null;
  const subset = present.filter((member) => failing(member).includes(name));
  return diagnosis('suspect', `failing ${name} ${subset.length}`, 'All members are alive, but ', make('bdi', '', name),
    ' is failing its health checks on ', ...formatList(subset.map(nameElement)), '.');
}

function diagnoseAgent() {
  if (!agent.impairment) return null;
  return diagnosis('suspect', 'impaired', 'This agent is missing acks, so it may suspect healthy members.');
}

function diagnoseHealthy(present) {
  const allAgree = present.every(({address}) => views.has(address) && agrees(address));
  return diagnosis('alive', 'healthy', present.length === 1 ? 'This agent is the only member.' :
    `Healthy: all ${present.length} members are alive${allAgree ? ' and agree on the member list' : ''}.`);
}

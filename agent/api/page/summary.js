/* The sentence at the top. The first of these that has something to say decides, so the worst news comes first. */

const judges = [
  judgeConnection, judgeIsolation, judgeOutage, judgeAgreement, judgeFailures, judgeSuspicions, judgePaths,
  judgeServices, judgeAgent, judgeCalm,
];
const TOGETHER_MS = 30000;    /* members that fail within this time probably have one cause */

/* `topic` stays the same while only times change, so that screen readers hear each piece of news once. */
const verdict = (state, topic, ...sentence) => ({state, topic, sentence});
const withStatus = (some, status) => some.filter((member) => member.status === status);

function judgeConnection() {
  if (lostAt === null) return heardAt ? null : verdict('left', 'asking', 'Asking the agent');
  if (heardAt === 0) return verdict('left', 'lost', 'The agent does not answer.');
  return verdict('left', 'lost', `The agent has not answered for ${age(heardAt)}: `,
    `below is what it knew at ${clock.format(heardAt)}.`);
}

function judgeIsolation(present) {
  const others = present.filter((member) => !member.self);
  if (others.length < 2 || withStatus(others, 'failed').length < others.length) return null;
  return verdict('failed', 'isolated', `None of the ${others.length} other members answers: `,
    'this one is probably cut off from the network.');
}

/* Those that failed with the latest one. */
function judgeOutage(present) {
  const last = Math.max(...present.map((member) => member.status === 'failed' && member.since || 0));
  const some = withStatus(present, 'failed').filter((member) => member.since > last - TOGETHER_MS);
  if (some.length < 3) return null;
  if (some.length > present.length / 2) {
    const alive = withStatus(present, 'alive').length;
    return verdict('failed', `minority ${alive}`, `Only ${alive} of ${present.length} members are alive: `,
      'perhaps this part of the network is cut off.');
  }
  return verdict('failed', `outage ${some.length}`, ...capitalize(describeSome(some)),
    ` failed together ${ago(last)}: perhaps the network is split.`);
}

function judgeAgreement(present) {
  const others = withStatus(present, 'alive').filter(disagreesForLong);
  if (others.length === 0) return null;
  return verdict('failed', `split ${others.length}`, ...capitalize(describeSome(others)),
    others.length === 1 ? ' sees' : ' see', ' other members than this one: perhaps the network is split.');
}

function judgeFailures(present) {
  const failed = withStatus(present, 'failed').sort((a, b) => (b.since || 0) - (a.since || 0));
  if (failed.length === 0) return null;
  const single = failed.length === 1, seen = single ? witnesses(failed[0]) : [];
  const when = failed[0].since ? `${single ? '' : ', the last one'} ${ago(failed[0].since)}` : '';
  const suspects = withStatus(present, 'suspect');
  return verdict('failed', `failed ${[...failed, ...suspects].map(nameOf)}`, ...enumerate(failed.map(called)),
    ` failed${when}`, ...(seen.length ? ['; ', ...enumerate(seen.map(calledAt)), ' got no answer'] : []), '.',
    ...(suspects.length ? [' ', ...capitalize(describeSome(suspects)), ' may have failed, too.'] : []));
}

function judgeSuspicions(present) {
  const suspects = withStatus(present, 'suspect');
  if (suspects.length === 0) return null;
  const by = suspects.length === 1 && suspects[0].suspected_by;
  return verdict('suspect', `suspect ${suspects.map(nameOf)}`, ...capitalize(describeSome(suspects)),
    ' may have failed: ', ...(by ? [calledAt(by), ' got no answer.'] : ['they do not answer.']));
}

/* They do not fail as long as other members reach them. */
function judgePaths(present) {
  const silent = withStatus(present, 'alive').filter(isSilentForLong);
  if (silent.length === 0) return null;
  return verdict('suspect', `silent ${silent.length}`, 'All members are alive, but ', ...describeSome(silent),
    silent.length === 1 ? ' does' : ' do', ' not answer this one: perhaps a path between them is broken.');
}

function judgeServices(present) {
  const failing = ({services}) => services.filter(({state}) => state === 'failing').map((service) => service.name);
  const [name] = present.flatMap(failing);
  if (!name) return null;
  const some = present.filter((member) => failing(member).includes(name));
  return verdict('suspect', `failing ${name} ${some.length}`, 'All members are alive, but ', make('bdi', '', name),
    ' fails its checks on ', ...enumerate(some.map(called)), '.');
}

function judgeAgent() {
  if (!agent.impairment) return null;
  return verdict('suspect', 'impaired', 'This agent misses answers itself, so it may be wrong about others.');
}

function judgeCalm(present) {
  const allAgree = present.every(({address}) => views.has(address) && agrees(address));
  return verdict('alive', 'calm', present.length === 1 ? 'This member is alone.' :
    `All is well: all ${present.length} members are alive${allAgree ? ' and agree who is there' : ''}.`);
}

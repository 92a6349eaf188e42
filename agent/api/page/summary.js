/* The summary: the agent's findings, and those that need the browser's polls or are about its connection. */

const severityStates = {critical: 'failed', warning: 'warning', notice: 'left', ok: 'alive'};
const noticeStates = {'member-suspect': 'suspect', maintenance: 'draining', draining: 'draining'};
const SERVICE_KINDS = ['service-down', 'instances-lost', 'instances-failing', 'instances-starting', 'draining'];
const TIMES = /just now|\d+ (s|min|h|days)( ago)?/g;

/* `topic` does not change when only a time in the sentence does, so screen readers announce each condition once. */
const diagnosis = (state, topic, ...sentence) => ({state, topic, sentence});

/* Advice can end with a page of the manual. That is a file on the agent's machine, which a browser cannot open. */
function withoutPath(advice) {
  return advice.replace(/ ?See .*\/docs\/\S+$/, '') || '`selkie status` names the page of the manual.';
}

function showFinding({kind, severity, text, advice, brief}) {
  const state = severity === 'notice' && noticeStates[kind] || severityStates[severity];
  const topic = `${kind} ${text.replace(TIMES, '')}`;
  const sentence = linkMentions(text, SERVICE_KINDS.includes(kind));
  return {state, topic, sentence, advice: advice && withoutPath(advice), brief};
}

/* A network problem comes first, because it is the cause of the others. */
function diagnoseAll(present) {
  const connection = diagnoseConnection();
  if (connection) return [connection];
  const has = (...kinds) => findings.some(({kind}) => kinds.includes(kind));
  const isExplained = has('partition', 'agent-revoked');
  const network = !isExplained && (diagnoseConvergence(present) ||
    !has('member-failed', 'member-suspect') && diagnosePaths(present));
  if (network) return [network, ...findings.filter(({kind}) => kind !== 'healthy').map(showFinding)];
  const shown = findings.map(showFinding);
  const allAgree = present.length > 1 && present.every(({address}) => views.has(address) && agrees(address));
  if (has('healthy') && allAgree) shown[0].sentence.push(' The live members agree on the member list.');
  return shown;
}

function diagnoseConnection() {
  if (lostAt === null) return refreshedAt ? null : diagnosis('left', 'connecting', 'Connecting to the agent');
  if (refreshedAt === 0) return diagnosis('left', 'lost', 'The agent is not responding.');
  return diagnosis('left', 'lost', `The agent has not responded for ${age(refreshedAt)}. `,
    `Showing data from ${clock.format(refreshedAt)}.`);
}

function diagnoseConvergence(present) {
  const others = withStatus(present, 'alive').filter(keepsDisagreeing);
  if (others.length === 0) return null;
  return diagnosis('failed', `split ${others.length}`, ...capitalize(describeMembers(others)),
    others.length === 1 ? ' sees' : ' see', ' a different member list from this agent: possible network partition.');
}

/* A member that this agent cannot reach stays alive as long as other members can reach it. */
function diagnosePaths(present) {
  const silent = withStatus(present, 'alive').filter(staysUnreachable);
  if (silent.length === 0) return null;
  return diagnosis('warning', `silent ${silent.length}`, 'All members are alive, but ', ...describeMembers(silent),
    silent.length === 1 ? ' is' : ' are', ' unreachable from this agent: a network path may be broken.');
}

/* The findings: those of the agent, and those that need the browser's polls. */

const SHOWN_FINDINGS = 4;
const severityMarks = {critical: 'failed', warning: 'warning', notice: 'left', ok: 'alive'};
const noticeMarks = {'member-suspect': 'suspect', maintenance: 'draining', draining: 'draining'};
const areaPatterns = {
  services: /^(service-|instances-|no-instances|draining|checks-|catalog-)/,
  elections: /^(no-leader|no-voters|no-failover|leader-|unsupervised)/,
  jobs: /^job-/,
  store: /^store-/,
  members: /^(members?-|partition|maintenance|duplicate-|key-trusted)/,
};
const TIMES = /just now|\d+ (s|min|h|days)( ago)?/g;

const isProblem = ({mark}) => mark === 'failed' || mark === 'warning';
const areaOf = (kind) => Object.keys(areaPatterns).find((area) => areaPatterns[area].test(kind));

/* Returns the mark of the worst problem, or null. */
const worstMark = (items) => ['failed', 'warning'].find((mark) => items.some((item) => item.mark === mark)) ?? null;

/* A diagnosis has a `key`, a `mark`, a `sentence` and `advice`. Its `topic` does not change when only a time in the
 * sentence does, so screen readers announce each condition once. */
function diagnoseFinding(finding) {
  const {kind, severity, text, brief} = finding, area = areaOf(kind);
  const mark = severity === 'notice' && noticeMarks[kind] || severityMarks[severity];
  return {key: kind, mark, area, brief, topic: text.replace(TIMES, ''), sentence: linkMentions(text, area),
    advice: adviseOnFinding(finding)};
}

/* A network problem comes first, because it is the cause of the others. */
function diagnoseAll() {
  const present = presentMembers(), has = (...kinds) => findings.some(({kind}) => kinds.includes(kind));
  const isExplained = has('partition', 'agent-revoked');
  const network = !isExplained && (diagnoseConvergence(present) ||
    !has('member-failed', 'member-suspect') && diagnosePaths(present));
  if (network) return [network, ...findings.filter(({kind}) => kind !== 'healthy').map(diagnoseFinding)];
  const shown = findings.map(diagnoseFinding);
  const allAgree = present.length > 1 && present.every(({address}) => views.has(address) && agrees(address));
  if (has('healthy') && allAgree) shown[0].sentence.push(' The live members agree on the member list.');
  return shown;
}

const diagnoseNetwork = (key, mark, subset, sentence) => ({key, mark, area: 'members', sentence,
  topic: `${key} ${subset.length}`, advice: makeLink({view: 'network'}, 'Test the paths between the members.')});

function diagnoseConvergence(present) {
  const others = disagreements.size > 0 ? withStatus(present, 'alive').filter(keepsDisagreeing) : [];
  return others.length > 0 && diagnoseNetwork('split', 'failed', others, [capitalize(describeMembers(others)),
    others.length === 1 ? ' sees' : ' see', ' a different member list from this agent: possible network partition.']);
}

/* A member that this agent cannot reach stays alive as long as other members can reach it. */
function diagnosePaths(present) {
  const silent = missedPolls.size > 0 ? withStatus(present, 'alive').filter(staysUnreachable) : [];
  return silent.length > 0 && diagnoseNetwork('silent', 'warning', silent, ['All members are alive, but ',
    describeMembers(silent), silent.length === 1 ? ' is' : ' are',
    ' unreachable from this agent: a network path may be broken.']);
}

const makeDiagnoses = (id, diagnoses) => make('ul', {id, class: 'findings'},
  diagnoses.map(({key, mark, sentence, advice}) =>
    make('li', {key, class: `state ${mark}`}, sentence, advice && [' ', make('span', 'advice', advice)])));

/* The headline is the likely cause, but the colour is that of the worst finding, which is never hidden. */
function describeSummary([first, ...others]) {
  const rest = others.toSorted((a, b) => stateOrder[a.mark] - stateOrder[b.mark]);
  const limit = rest.length <= SHOWN_FINDINGS ? SHOWN_FINDINGS : SHOWN_FINDINGS - 1;    /* the button takes a line */
  return make('div', {id: 'summary', class: `banner state ${worstMark([first, ...rest]) ?? first.mark}`},
    make('div', '', make('p', {id: 'headline'}, first.sentence),
      make('p', {id: 'advice', class: 'advice'}, first.advice),
      withLimit('findings', rest, limit, (shown) => makeDiagnoses('findings', shown))));
}

/* `causes` are diagnoses of other areas. */
function describeFindingsOf(area, causes = []) {
  const diagnoses = link.error ? [] : [...causes, ...diagnoseAll().filter((diagnosis) => diagnosis.area === area)];
  return diagnoses.length > 0 && make('div', {id: 'area-findings', class: `banner ${worstMark(diagnoses) ?? 'left'}`},
    makeDiagnoses('findings', diagnoses));
}

/* The on-demand reachability test. It shows what `selkie reachability` prints, and then what `--all` prints. */

const MAX_UNGROUPED = 12;    /* the matrix of a larger cluster has a row per group */
const MAX_BROKEN = 8;        /* lines of broken paths, until the user asks for all */
const MATRIX_TIMEOUT_MS = 25000;    /* in a large cluster, the agent waits 15 s for unresponsive members */
const MTU_ADVICE = 'Repair the MTU of these paths, or lower `max-datagram-size` on all members. The path\'s MTU less ' +
  '48 bytes fits; if you do not know the MTU, try 1000. A lower value also limits a member\'s tags and services, so ' +
  'check it with `selkie validate` before you restart each agent.';

let test = null;    /* the latest test. It never changes, but is replaced */

function updateTest(results) {
  test = {...test, ...results};
  draw();
}

async function testReachability() {
  if (test?.isRunning) return;
  test = null;
  updateTest({isRunning: true, startedAt: Date.now()});
  try {
    updateTest({pinged: (await get('v1/reachability', MATRIX_TIMEOUT_MS)).members});
    const {members: answers} = await get('v1/reachability?from=all', MATRIX_TIMEOUT_MS);
    const [about, down] = await Promise.all([get('v1/agent'), get('v1/members?status=failed&services=false')]);
    /* A member that has failed during the test already has its result. */
    const tested = new Set(answers.map(({address}) => address));
    const failed = down.members.filter(({address}) => !tested.has(address));
    const asked = answers.map((answer) => ({...knownMember(answer), ...answer}))
      .sort((a, b) => compare(sortKey(nameOf(a)), sortKey(nameOf(b))));
    updateTest({asked, failed, isIsolated: about.isolated});
  } catch (error) {
    updateTest({error: error.status ? error.message : 'the agent did not respond'});
  }
  updateTest({isRunning: false});
}

const knownMember = ({address, name = ''}) => members.get(address) || {address, name, tags: {}};

/* A shared tag says more than two of many names. */
function nameMembers(listed, key) {
  const subset = listed.map(knownMember);
  const pairs = subset.length > 2 && subset.length < presentMembers().length && sharedTag(subset);
  if (!pairs) return [formatList(subset, memberLink, key)];
  return [`the ${subset.length} members with `, formatList(pairs, isolate)];
}

function describeResponses(pinged) {
  const silent = pinged.filter(({reachable}) => !reachable);
  const small = pinged.filter(({reachable, full_size: hasFullSize}) => reachable && hasFullSize === false);
  if (pinged.length === 0) return makeState('left', 'This agent knows no other live member.');
  return makeState(silent.length > 0 ? 'failed' : small.length > 0 ? 'warning' : 'alive',
    `${pinged.length - silent.length} of ${pinged.length} other members answered this agent.`,
    silent.length > 0 && [' These did not: ', nameMembers(silent, 'silent'), '.'],
    small.length > 0 && [' These answered only small pings: ', nameMembers(small, 'small'), '.']);
}

const reachesAll = ({misses, unheard}) => misses?.length === 0 && !unheard?.length;
const losesFullSize = (member) =>
  member.full_size_misses?.length > 0 || (member.reachable && member.full_size === false);

function summarizePaths({asked, failed, isIsolated}) {
  const total = asked.length + failed.length, reaching = asked.filter(reachesAll).length;
  if (total === 1 && isIsolated) {
    return makeState('warning', 'The agent has not joined its cluster, or all other members have failed, so this ' +
      'result is incomplete.');
  }
  if (total === 1) return makeState('left', 'There is no path to test.');
  const others = failed.length === 0 ? 'all others' : `all live members, and ${failed.length} ` +
    `${failed.length === 1 ? 'has' : 'have'} failed: down, or beyond a network partition`;
  return makeState(reaching < total ? 'failed' : asked.some(losesFullSize) ? 'warning' : 'alive',
    `${reaching} of ${total} members reach ${others}.`);
}

/* Members that miss the same members share a line. Returns functions, because there can be a thousand lines. */
function listBroken(asked, field, mark, singular, plural) {
  const affected = asked.filter((member) => member[field]?.length > 0);
  return groupBy(affected, (member) => member[field].toSorted().join()).map(([, sources], index) => () =>
    make('li', `state ${mark}`, capitalize(nameMembers(sources, `${field} ${index}`)),
      ` ${sources.length === 1 ? singular : plural} `,
      nameMembers(sources[0][field].map((address) => ({address})), `${field} ${index} targets`), '.'));
}

function describeBroken({asked, failed}) {
  const line = (mark, start, subset) =>
    subset.length > 0 ? [() => make('li', `state ${mark}`, start, nameMembers(subset, start), '.')] : [];
  const lines = [...listBroken(asked, 'misses', 'failed', 'does not reach', 'do not reach'),
    ...listBroken(asked, 'unheard', 'failed', 'receives nothing from', 'receive nothing from'),
    ...listBroken(asked, 'full_size_misses', 'warning', 'loses full-size packets to', 'lose full-size packets to'),
    ...line('left', 'No result from ', asked.filter(({misses}) => !misses)), ...line('failed', 'Failed: ', failed)];
  return withLimit('broken', lines, MAX_BROKEN,
    (shown) => make('ul', {id: 'broken', class: 'findings'}, shown.map((makeLine) => makeLine())));
}

/* Names are too long for the columns, so each column has the number of its row. */
function describeMatrix(asked) {
  const isUngrouped = asked.length <= MAX_UNGROUPED;
  const groups = groupMembers(asked, groupingTag(usefulTags(presentMembers())));
  /* Order individual members by group, so that a partition between zones shows as a block. */
  const sides = !isUngrouped ? groups :
    groups.flatMap(({group}) => group.map((member) => ({title: nameOf(member), group: [member]})));
  const rows = sides.map((from, i) => make('tr', '', make('th', {scope: 'row'}, make('span', 'number', `${i + 1} `),
    isUngrouped ? memberLink(from.group[0]) : isolate(from.title)),
  sides.map((to) => describePathCell(from.group, to.group, isUngrouped))));
  const headings = sides.map(({title}, i) => make('th', {scope: 'col', title, 'aria-label': title}, i + 1));
  return sides.length > 1 &&
    make('div', {id: 'matrix-frame', role: 'region', 'aria-label': 'Reachability matrix', tabindex: 0},
      make('table', {id: 'matrix'}, make('thead', '', make('tr', '', make('td', 'corner', 'from \u2193 to \u2192'),
        headings)), make('tbody', '', rows)));
}

/* A path is unknown if its start has no result, or has heard nothing from an end that has none. */
function describePathCell(from, to, isUngrouped) {
  if (isUngrouped && from[0] === to[0]) return make('td', 'itself');
  const targets = new Set(to.map(({address}) => address));
  const countTargets = (addresses) => addresses?.filter((address) => targets.has(address)).length ?? 0;
  let known = 0, missing = 0;
  for (const {address, misses, unheard} of from.filter((member) => member.misses)) {
    known += targets.size - countTargets([address]) - countTargets(unheard);
    missing += countTargets(misses);
  }
  if (known === 0) return make('td', 'unknown', '?');
  if (missing === 0) return make('td', '', isUngrouped ? 'yes' : 'all');
  if (missing === known) return make('td', 'no', isUngrouped ? 'no' : 'none');
  return make('td', 'some', `${Math.floor(100 * (1 - missing / known))} %`);
}

/* The result describes its own moment, so it keeps its names while the cluster changes. */
const describeResult = memoize(({isRunning, pinged, asked, error}) => {
  const failure = error && makeState('warning', `The test failed: ${error}.`);
  const progress = isRunning && pinged && 'Testing the paths between all members.';
  const responses = pinged ? describeResponses(pinged) : failure || 'Pinging all members.';
  const hasLosses = [...pinged ?? [], ...asked ?? []].some(losesFullSize);
  return [make('p', {id: 'reached', role: 'status'}, responses),
    make('p', {id: 'paths', role: 'status'}, asked ? summarizePaths(test) : pinged && failure || progress),
    asked && describeBroken(test),
    hasLosses && make('p', {id: 'mtu', class: 'advice'}, formatAdvice(MTU_ADVICE)),
    asked && describeMatrix(asked)];
});

/* The button is never `disabled`, because it would lose the focus. */
function describeReachability() {
  const button = make('button', {id: 'test-reachability', class: 'plain', 'aria-disabled': Boolean(test?.isRunning),
    onclick: testReachability}, 'Run test');
  return makeCard('reachability', 'Reachability', button,
    make('p', 'quiet', test ? `Test of ${timeText(test.startedAt)}` :
      'The test finds members that cannot reach each other, and paths that lose full-size packets.'),
    test && describeResult(test, ui.expanded.size, ui.limits.get('broken')));
}

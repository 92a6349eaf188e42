/* The on-demand reachability test: first from this agent to all members, then between all pairs of members. */

const MAX_UNGROUPED = 12;    /* the matrix of a larger cluster has a row per group */
const MAX_BROKEN = 8;        /* lines of broken paths, until the user asks for all */
const MATRIX_TIMEOUT_MS = 25000;    /* in a large cluster, the agent waits 15 s for unresponsive members */

/* The button is never `disabled`, because it would lose the focus. */
async function testReachability() {
  const button = $('test-reachability'), reached = $('reached'), paths = $('paths');
  if (button.ariaDisabled === 'true') return;
  button.ariaDisabled = 'true';
  $('matrix-frame').hidden = true;
  $('broken').replaceChildren();
  setContent(paths, []);
  setContent(reached, ['Probing all live members']);
  let progress = reached;
  try {
    const {members: asked} = await get('v1/reachability', MATRIX_TIMEOUT_MS);
    setContent(reached, describeResponses(asked));
    progress = paths;
    setContent(paths, ['Testing reachability between all members']);
    drawPaths((await get('v1/reachability?from=all', MATRIX_TIMEOUT_MS)).members);
  } catch (error) {
    setContent(progress, [`The test failed: ${error.status ? error.message : 'the agent did not respond'}.`]);
  }
  button.ariaDisabled = 'false';
}

/* A shared tag says more than two of many names. */
function nameMembers(subset) {
  const pairs = subset.length > 2 && subset.length < presentMembers().length && sharedTag(subset);
  if (!pairs) return formatList(subset, memberLink);
  return [`the ${subset.length} members with `, ...formatList(pairs, (pair) => make('bdi', '', pair))];
}

const knownMember = ({address, name}) => members.get(address) || {address, name, tags: {}};

function describeResponses(asked) {
  const silent = asked.filter(({reachable}) => !reachable), answered = asked.length - silent.length;
  const slowest = Math.max(...asked.map((member) => member.rtt_s || 0));
  const time = `${clock.format(Date.now())}: `;
  if (asked.length === 0) return [time, 'there are no other members to probe.'];
  if (silent.length === 0) return [time, `all ${answered} responded, the slowest in ${milliseconds(slowest)}.`];
  return [time, ...nameMembers(silent.map(knownMember)), ` did not respond; ${answered} responded.`];
}

/* A member that has failed during the test counts as failed, and not also as silent or as unreachable. */
function drawPaths(answers) {
  const failed = new Set(withStatus(presentMembers(), 'failed').map(({address}) => address));
  const toSet = (addresses) => addresses && new Set(addresses.filter((address) => !failed.has(address)));
  const asked = answers.filter(({address}) => !failed.has(address))
    .map((answer) => ({...knownMember(answer), misses: toSet(answer.misses), limits: toSet(answer.full_size_misses)}))
    .sort((a, b) => compare(sortKey(nameOf(a)), sortKey(nameOf(b))));
  const silent = asked.filter(({misses}) => !misses);
  setContent($('paths'), summarizePaths(asked.filter(({misses}) => misses), silent, failed.size));
  drawBroken([...listBroken(asked, 'misses', 'failed', ' cannot reach '),
    ...listBroken(asked, 'limits', 'warning', ' cannot send full-size packets to '),
    ...silent.length > 0 ? [() => makeBroken('left', ['No results from '], silent)] : []]);
  drawMatrix(asked);
}

/* A member that nobody reaches may not be marked as failed yet. It must not count against each of the others. */
function summarizePaths(reporting, silent, failedCount) {
  const downCount = silent.filter(({address}) => reporting.every(({misses}) => misses.has(address))).length;
  const reaching = reporting.filter(({misses}) => misses.size === downCount);
  const total = reporting.length + silent.length + failedCount;
  return [`${reaching.length} of ${total} members can reach all ${failedCount > 0 ? 'live members' : 'others'}`,
    downCount > 0 ? `, except ${downCount} that did not respond` : '',
    failedCount > 0 ? `; ${failedCount} failed, and may be beyond a network partition.` : '.',
    silent.length > downCount ? ` ${silent.length - downCount} did not report results.` : ''];
}

const makeBroken = (state, start, subset) =>
  makeExpandable('li', `state ${state}`, [...capitalize(start), ...nameMembers(subset.map(knownMember)), '.']);

/* Members that miss the same members share a line. Returns functions, because there can be a thousand lines. */
function listBroken(asked, field, state, verb) {
  const affected = asked.filter((member) => member[field]?.size > 0);
  return groupBy(affected, (member) => [...member[field]].sort().join()).map(([, sources]) => () =>
    makeBroken(state, [...nameMembers(sources.map(knownMember)), verb],
      [...sources[0][field]].map((address) => ({address}))));
}

function drawBroken(lines) {
  const list = $('broken'), more = make('button', 'more', `Show ${lines.length - MAX_BROKEN} more`);
  list.replaceChildren(...lines.slice(0, MAX_BROKEN).map((makeLine) => makeLine()));
  if (lines.length <= MAX_BROKEN) return;
  list.append(make('li', '', more));
  more.onclick = () => {
    list.lastChild.replaceWith(...lines.slice(MAX_BROKEN).map((makeLine) => makeLine()));
    focusInPlace(list.children[MAX_BROKEN]);
  };
}

/* Names are too long for the columns, so each column has the number of its row. */
function drawMatrix(asked) {
  const isUngrouped = asked.length <= MAX_UNGROUPED, groups = groupMembers(asked, $('group-by').value);
  /* Order individual members by group, so that a partition between zones shows as a block. */
  const sides = !isUngrouped ? groups :
    groups.flatMap(({group}) => group.map((member) => ({title: nameOf(member), group: [member]})));
  const makeHeading = (scope, ...content) => Object.assign(make('th', '', ...content), {scope});
  const rows = sides.map((from, i) => make('tr', '',
    makeHeading('row', make('span', 'number', `${i + 1} `),
      isUngrouped ? memberLink(from.group[0]) : make('bdi', '', from.title)),
    ...sides.map((to) => makeCell(from.group, to.group, isUngrouped))));
  const headings = sides.map(({title}, i) =>
    Object.assign(makeHeading('col', `${i + 1}`), {title: sanitize(title), ariaLabel: sanitize(title)}));
  $('matrix').tHead.replaceChildren(make('tr', '', make('td', 'corner', 'from \u2193 to \u2192'), ...headings));
  $('matrix').tBodies[0].replaceChildren(...rows);
  $('matrix-frame').hidden = sides.length < 2;
}

/* Reachability is unknown for a member that did not respond. */
function makeCell(from, to, isUngrouped) {
  const known = from.filter(({misses}) => misses);
  const pairs = known.flatMap(({address, misses}) =>
    to.filter((other) => other.address !== address).map((other) => misses.has(other.address)));
  const missing = pairs.filter((isMissed) => isMissed).length;
  if (isUngrouped && from[0] === to[0]) return make('td', 'itself');
  if (pairs.length === 0) return make('td', 'unknown', '?');
  if (missing === 0) return make('td', '', isUngrouped ? 'yes' : 'all');
  if (missing === pairs.length) return make('td', 'no', isUngrouped ? 'no' : 'none');
  return make('td', 'some', `${Math.floor(100 * (1 - missing / pairs.length))} %`);
}

/* The on-demand reachability test: first from this agent to all members, then between all pairs of members. */

const MAX_UNGROUPED = 12;    /* larger clusters are shown by group */
const MATRIX_TIMEOUT_MS = 25000;    /* in a large cluster, the agent waits 15 s for unresponsive members */

async function testReachability() {
  $('test-reachability').disabled = true;
  setText($('reached'), 'Probing all live members');
  try {
    const {members: asked} = await get('v1/reachability', MATRIX_TIMEOUT_MS);
    setContent($('reached'), describeResponses(asked));
    setText($('paths'), 'Testing reachability between all members');
    drawMatrix((await get('v1/reachability?from=all', MATRIX_TIMEOUT_MS)).members);
  } catch (error) {
    setText($('paths'), 'The agent did not respond. Try again.');
  }
  $('test-reachability').disabled = false;
}

function describeResponses(asked) {
  const silent = asked.filter(({reachable}) => !reachable), answered = asked.length - silent.length;
  const slowest = Math.max(...asked.map((member) => member.rtt_s || 0));
  const time = make('span', '', `${clock.format(Date.now())}: `);
  if (asked.length === 0) return [time, 'there are no other members to probe.'];
  if (silent.length === 0) return [time, `all ${answered} responded, the slowest in ${milliseconds(slowest)}.`];
  const known = silent.map(({address, name}) => members.get(address) || {address, name, tags: {}});
  return [time, ...describeMembers(known), ` did not respond; ${answered} responded.`];
}

function drawMatrix(answers) {
  const asked = answers.map((answer) => ({...members.get(answer.address), ...answer}))
    .map((member) => ({...member, rank: sortKey(nameOf(member)), misses: member.misses && new Set(member.misses)}))
    .sort((a, b) => compare(a.rank, b.rank));
  const isUngrouped = asked.length <= MAX_UNGROUPED, groups = groupMembers(asked, $('group-by').value);
  /* Order individual members by group, so that a partition between zones shows as a block. */
  const sides = !isUngrouped ? groups :
    groups.flatMap(({group}) => group.map((member) => ({title: nameOf(member), group: [member]})));
  const makeHeading = (className, scope, title) => {
    const heading = make('th', className, make('bdi', '', title));
    heading.scope = scope;
    return heading;
  };
  const rows = sides.map((from) => make('tr', '', makeHeading('', 'row', from.title),
    ...sides.map((to) => makeCell(from.group, to.group, isUngrouped))));
  const headings = sides.map(({title}) => makeHeading('tall', 'col', title));
  $('matrix').tHead.replaceChildren(make('tr', '', make('td', 'corner', 'from \u2193 to \u2192'), ...headings));
  $('matrix').tBodies[0].replaceChildren(...rows);
  $('matrix-frame').hidden = asked.length < 2;
  const known = asked.filter(({misses}) => misses), reaching = known.filter(({misses}) => misses.size === 0);
  const failed = withStatus(presentMembers(), 'failed').length;
  const limited = asked.filter((member) => member.full_size_misses?.length).length;
  const scope = failed === 0 ? 'others' : `live members; ${failed} failed, and may be beyond a network partition`;
  setText($('paths'), `${reaching.length} of ${asked.length + failed} members can reach all ${scope}.` +
    (known.length < asked.length ? ` ${asked.length - known.length} did not report results.` : '') +
    (limited > 0 ? ` Full-size packets from ${limited} of them are lost: run selkie reachability --all.` : ''));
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

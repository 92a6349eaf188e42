/* On request: who answers this member right now, and then who reaches whom. */

const MOST_SINGLES = 12;    /* a larger cluster is shown by groups */
const MATRIX_MS = 25000;    /* in a large cluster, the agent waits 15 s for silent members */

async function askAll() {
  $('ask').disabled = true;
  setText($('reached'), 'Asking all members that are not known to have failed');
  try {
    const {members: asked} = await get('v1/reachability');
    setContent($('reached'), describeAnswers(asked));
    setText($('paths'), 'All members are asking each other');
    drawMatrix((await get('v1/reachability?from=all', MATRIX_MS)).members);
  } catch (error) {
    setText($('paths'), 'The agent did not answer. Try again.');
  }
  $('ask').disabled = false;
}

function describeAnswers(asked) {
  const silent = asked.filter(({reachable}) => !reachable), answered = asked.length - silent.length;
  const slowest = Math.max(...asked.map((member) => member.rtt_s || 0));
  const time = make('span', '', `${clock.format(Date.now())}: `);
  if (asked.length === 0) return [time, 'there is nobody to ask.'];
  if (silent.length === 0) return [time, `all ${answered} answered, the slowest after ${milliseconds(slowest)}.`];
  const known = silent.map(({address, name}) => members.get(address) || {address, name, tags: {}});
  return [time, ...describeSome(known), ` did not answer. ${answered} did.`];
}

function drawMatrix(answers) {
  const asked = answers.map((answer) => ({...members.get(answer.address), ...answer}))
    .map((member) => ({...member, rank: sortKey(nameOf(member)), misses: member.misses && new Set(member.misses)}))
    .sort((a, b) => compare(a.rank, b.rank));
  const isSingle = asked.length <= MOST_SINGLES, groups = groupMembers(asked, ui.groupBy);
  /* Single members stay beside those of their group, so that a lost connection between zones shows as a block. */
  const sides = isSingle ? groups.flatMap(({group}) => group.map((one) => ({title: nameOf(one), group: [one]}))) : groups;
  const makeHeading = (className, scope, title) => {
    const heading = make('th', className, make('bdi', '', title));
    heading.scope = scope;
    return heading;
  };
  const rows = sides.map((from) => make('tr', '', makeHeading('', 'row', from.title),
    ...sides.map((to) => makeCell(from.group, to.group, isSingle))));
  const headings = sides.map(({title}) => makeHeading('tall', 'col', title));
  $('matrix').tHead.replaceChildren(make('tr', '', make('td', 'corner', 'from \u2193 to \u2192'), ...headings));
  $('matrix').tBodies[0].replaceChildren(...rows);
  $('matrix-frame').hidden = asked.length < 2;
  const known = asked.filter(({misses}) => misses), reaching = known.filter(({misses}) => misses.size === 0);
  setText($('paths'), `${reaching.length} of ${asked.length} members reach all others.` +
    (known.length < asked.length ? ` ${asked.length - known.length} did not say whom they reach.` : ''));
}

/* Members that did not answer, or have an earlier version, may still reach others: nobody knows. */
function makeCell(from, to, isSingle) {
  const known = from.filter(({misses}) => misses);
  const pairs = known.flatMap(({address, misses}) =>
    to.filter((other) => other.address !== address).map((other) => misses.has(other.address)));
  const missing = pairs.filter((isMissed) => isMissed).length;
  if (isSingle && from[0] === to[0]) return make('td', 'itself');
  if (pairs.length === 0) return make('td', 'unknown', '?');
  if (missing === 0) return make('td', '', isSingle ? 'yes' : 'all');
  if (missing === pairs.length) return make('td', 'no', isSingle ? 'no' : 'none');
  return make('td', 'some', `${Math.floor(100 * (1 - missing / pairs.length))} %`);
}

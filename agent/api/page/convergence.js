/* Whether all see the same members: they tell the digest of their view. One that cannot be reached tells nothing. */

const MOST_VIEWS = 6;              /* right after a change there can be many, for a second */
const views = new Map();           /* digests by address, as all told at one time */
const disagreements = new Map();   /* by address: how often in a row it saw other members than this one */
const silences = new Map();        /* by address: how often in a row it did not answer */
let viewsTimer = null;
let viewsDue = Infinity;

/* All members answer this, so large clusters are asked less often. */
const pauseBetweenViews = () => 15000 + 50 * members.size;

function askViewsWithin(milliseconds) {
  const due = Date.now() + milliseconds;
  if (due >= viewsDue) return;
  clearTimeout(viewsTimer);
  viewsDue = due;
  viewsTimer = setTimeout(refreshViews, milliseconds);
}

async function refreshViews() {
  const answers = document.hidden || lostAt ? null : await get('v1/views').catch(() => null);
  if (answers) {
    learnViews(answers.members);
    drawSoon();
  }
  viewsDue = Infinity;
  askViewsWithin(pauseBetweenViews());
}

function learnViews(answers) {
  views.clear();
  answers.forEach(({address, view}) => view && views.set(address, view));
  countRound(disagreements, [...views.keys()].filter((address) => !agrees(address)));
  countRound(silences, answers.filter(({answered}) => answered === false).map(({address}) => address));
}

function countRound(rounds, addresses) {
  const before = new Map(rounds);
  rounds.clear();
  addresses.forEach((address) => rounds.set(address, (before.get(address) || 0) + 1));
}

const agrees = (address) => views.get(address) === views.get(agent.address);

/* Members disagree for a moment after each change, and one answer can be lost. So only twice in a row counts. */
const disagreesForLong = ({address}) => disagreements.get(address) > 1;
const isSilentForLong = ({address}) => silences.get(address) > 1;

function drawViews(all) {
  const known = all.filter(({address, status}) => status === 'alive' && views.has(address));
  const shares = groupBy(known, ({address}) => views.get(address))
    .map(([digest, some]) => ({digest, mine: agrees(some[0].address), some, share: some.length / known.length}))
    .sort((a, b) => b.mine - a.mine || b.some.length - a.some.length);
  $('agreement').hidden = known.length < 2 || !views.has(agent.address);
  const makeShare = () => make('li', '', make('p'), make('span'));
  sync($('views'), shares.slice(0, MOST_VIEWS), ({digest}) => digest, makeShare, drawShare);
}

function drawShare(item, {digest, mine, some, share}) {
  const others = some.filter((member) => !member.self);
  const who = others.length === 0 ? ['No other member'] :
    share === 1 ? [`All ${some.length} members that answer`] : capitalize(describeSome(others));
  const sees = share < 1 && others.length < 2 ? ' sees ' : ' see ';
  setClass(item, mine ? '' : 'other');
  setContent(item.firstChild,
    [...who, sees, !mine ? 'different members' : share === 1 ? 'the same members' : 'the same members as this one']);
  item.lastChild.style.width = `${100 * some.length / presentMembers().length}%`;    /* not full while some fail */
  item.title = `view ${digest}`;
}

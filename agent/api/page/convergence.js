/* Membership convergence. Each reachable member reports its view, which is a digest of its member list. */

const MAX_VIEWS = 6;              /* there can be many views for a second after a change */
const VIEWS_CACHED_MS = 5500;     /* a poll within this time gets the previous answers again */
const views = new Map();           /* digests by address, all from the same poll */
const disagreements = new Map();   /* by address: consecutive polls in which its view differed from ours */
const missedPolls = new Map();        /* by address: consecutive polls that it did not answer */

/* Every member responds to a poll, so larger clusters are polled less often. */
const viewPollInterval = () => 15000 + 50 * members.size;

const scheduleViewPoll = repeat(pollViews, viewPollInterval);
const pollViewsSoon = () => scheduleViewPoll(Math.max(VIEWS_CACHED_MS, viewPollInterval() / 5));

async function pollViews() {
  const answers = await poll('v1/views');
  if (!answers) return;
  updateViews(answers.members);
  drawSoon();
  pollVersions();
}

function updateViews(answers) {
  views.clear();
  answers.forEach(({address, view}) => view && views.set(address, view));
  updateStreaks(disagreements, [...views.keys()].filter((address) => !agrees(address)));
  updateStreaks(missedPolls, answers.filter(({answered}) => answered === false).map(({address}) => address));
}

function updateStreaks(streaks, addresses) {
  const before = new Map(streaks);
  streaks.clear();
  addresses.forEach((address) => streaks.set(address, (before.get(address) || 0) + 1));
}

const agrees = (address) => views.get(address) === views.get(agent.address);

/* Views differ briefly after each change, and a response can be lost, so both conditions need two polls in a row. */
const keepsDisagreeing = ({address}) => disagreements.get(address) > 1;
const staysUnreachable = ({address}) => missedPolls.get(address) > 1;

function describeViews() {
  const known = withStatus(presentMembers(), 'alive').filter(({address}) => views.has(address));
  const shares = groupBy(known, ({address}) => views.get(address))
    .map(([digest, subset]) => ({digest, mine: agrees(subset[0].address), subset, share: subset.length / known.length}))
    .sort((a, b) => b.mine - a.mine || b.subset.length - a.subset.length);
  const isKnown = known.length > 1 && views.has(agent.address);
  return makeCard('convergence', 'Membership convergence', null,
    isKnown ? make('ul', {id: 'views', class: 'shares'}, shares.slice(0, MAX_VIEWS).map(describeShare)) :
      make('p', 'quiet', 'No other member has reported its member list yet.'));
}

function describeShare({digest, mine, subset, share}) {
  const others = subset.filter((member) => !member.self);
  const who = others.length === 0 ? ['No other member'] :
    share === 1 ? [`All ${subset.length} responding members`] : capitalize(describeMembers(others));
  const sees = share < 1 && others.length < 2 ? ' sees ' : ' see ';
  const list = !mine ? 'a different member list' : `the same member list${share === 1 ? '' : ' as this agent'}`;
  const width = `${100 * subset.length / presentMembers().length}%`;    /* failed members leave a gap */
  return make('li', {key: digest, class: mine ? null : 'other'}, make('p', '', who, sees, list),
    make('span', {class: 'bar', style: {width}}));
}

/* The members on the overview, grouped by a tag. */

const MAX_GROUPS = 20;
const MAX_MEMBER_CHIPS = 12;
const MAX_PROBLEM_CHIPS = 4;

/* Returns the tags that are useful for grouping, which excludes tags with too many distinct values. The tag that most
 * members have comes first. Among equals, a tag that forms several real groups wins, and then the zone. */
function usefulTags(all) {
  const tags = groupBy(all.flatMap((member) => member.pairs), (pair) => pair.slice(0, pair.indexOf('=')))
    .map(([key, pairs]) => ({key, holders: pairs.length, values: new Set(pairs).size}));
  const divides = ({holders, values}) => values > 1 && values < holders;
  return tags.filter(({values}) => values <= MAX_GROUPS)
    .sort((a, b) => b.holders - a.holders || divides(b) - divides(a) || (b.key === 'zone') - (a.key === 'zone') ||
      compare(a.key, b.key))
    .map(({key}) => key);
}

/* The user's choice holds while members have that tag. The tag `weight` is a number for selkie itself, and does not
 * describe the member. */
function groupingTag(tags) {
  if (route.group === '' || tags.includes(route.group)) return route.group;
  return tags.find((tag) => tag !== 'weight') ?? '';
}

function groupMembers(all, tag) {
  const titleOf = (member) => {
    const value = tagOf(member, tag);
    return !tag ? 'all' : value === undefined ? `no ${tag}` : `${tag}=${value}`;
  };
  const searchFor = (title) => !tag ? '' : title === `no ${tag}` ? `no:${tag}` : title;
  const groups = groupBy(all, titleOf).map(([title, group]) => ({title, search: searchFor(title), group}));
  return groups.sort((a, b) => compare(sortKey(a.title), sortKey(b.title)));
}

const memberNotes = (member) => [...inMaintenance(member) ? ['in maintenance'] : [],
  ...member.impaired ? ['impaired'] : [], ...member.problem ? [`problem: ${member.problem}`] : []];
const describeMemberState = (member) => [member.status, ...memberNotes(member)].join(', ');

const makeMemberChip = (member) => makeChip(memberKey(member), memberRoute(member), member.mark,
  isolate(nameOf(member)), make('span', 'visually-hidden', `: ${describeMemberState(member)}`));

/* "1 failed, 9 alive" */
const summarize = (group) => groupBy(group, ({status}) => status).sort(([a], [b]) => stateOrder[a] - stateOrder[b])
  .map(([status, {length}]) => `${formatNumber(length)} ${status}`).join(', ');

function describeGroup({title, search, group}, hasNames, total) {
  const target = search ? {search} : {view: 'members'};
  const dots = () => makeDots(target, `${title}: ${summarize(group)}`, group, dotSize(total),
    (member) => `${nameOf(member)}: ${describeMemberState(member)}`);
  return make('div', {key: title, class: 'group'},
    search && make('p', '', makeLink(target, title), ' ', make('span', 'quiet', summarize(group))),
    hasNames ? make('div', 'chips', group.map(makeMemberChip)) : dots());
}

function makeGroupMenu(tags, tag) {
  const choose = ({target}) => amendRoute({group: target.value});
  const options = ['', ...tags.toSorted(compare)].map((key) => make('option', {key, value: key}, key || 'none'));
  return tags.length > 0 &&
    make('label', 'quiet', 'group by ', make('select', {id: 'group-by', value: tag, onchange: choose}, options));
}

function countMembers(all) {
  const numberOf = (label) => label === 'left' && unlistedLeftCount || withStatus(all, label).length;
  return ['alive', 'suspect', 'failed', 'absent', 'left']
    .map((label) => ({label, mark: markOf({status: label}), number: numberOf(label), search: `state=${label}`}))
    .filter(({label, number}) => label !== 'absent' || number > 0);
}

/* A small cluster has a name for each member. A larger one has dots, and names for its worst problems. */
const describeMemberCard = memoize(() => {
  const present = presentMembers(), tags = usefulTags(present), tag = groupingTag(tags);
  const hasNames = takeFitting(present, MAX_MEMBER_CHIPS, MAX_CHIP_TEXT).length === present.length;
  const troubled = hasNames ? [] : present.filter(({mark}) => mark !== 'alive')
    .sort((a, b) => stateOrder[a.mark] - stateOrder[b.mark]);
  const named = takeFitting(troubled, MAX_PROBLEM_CHIPS, MAX_CHIP_TEXT / 2);
  const groups = groupMembers(present, tag).map((group) => describeGroup(group, hasNames, present.length));
  return makeCard('member-grid', 'Members', makeGroupMenu(tags, tag),
    makeCounts('counts', countMembers([...members.values()])),
    named.length === troubled.length && make('div', 'chips', named.map(makeMemberChip)),
    make('div', {id: 'groups', class: groups.length > 4 ? 'many' : null}, groups));
});

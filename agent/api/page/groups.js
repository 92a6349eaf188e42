/* The members grouped by a tag, with one dot per member. */

const MAX_GROUPS = 20;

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
  if (ui.groupBy === '' || tags.includes(ui.groupBy)) return ui.groupBy;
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

function drawGroups(all) {
  const tags = usefulTags(all), tag = groupingTag(tags);
  reconcile($('group-by'), ['', ...tags.sort(compare)], (key) => key, makeOption, () => {});
  $('group-by').value = tag;
  reconcile($('groups'), groupMembers(all, tag), ({title}) => title, makeGroup, drawGroup);
}

function makeOption(tag) {
  const option = make('option', '', tag || 'none');
  option.value = tag;
  return option;
}

function makeGroup({title, search}) {
  const button = make('button', '', title);
  button.onclick = () => setSearch(search);
  /* Hide the dots from screen readers: there can be a thousand, and the text and the table have the same
   * information. */
  const dots = make('div', 'dots');
  dots.setAttribute('aria-hidden', 'true');
  return make('li', '', make('div', '', button, make('p', 'quiet')), dots);
}

function drawGroup(item, {group}) {
  const dots = item.lastChild;
  setContent(item.querySelector('p'), summarize(group));
  setClass(dots, `dots ${members.size <= 40 ? 'named' : members.size > 400 ? 'many' : ''}`);
  reconcile(dots, group, (member) => member.address, makeDot, drawDot);
}

function summarize(group) {
  return ['failed', 'suspect', 'left', 'alive'].flatMap((state) => {
    const subset = group.filter((member) => member.status === state);
    if (subset.length === 0) return [];
    const subject = subset.length === 1 && state !== 'alive' ? memberLink(subset[0]) : `${subset.length}`;
    return [subject, ` ${state}`, ', '];
  }).slice(0, -1);
}

function makeDot(member) {
  return Object.assign(make('a'), {href: memberHref(member), tabIndex: -1});
}

const memberNotes = (member) => [...inMaintenance(member) ? ['in maintenance'] : [],
  ...member.impaired ? ['impaired'] : [], ...member.problem ? [`problem: ${member.problem}`] : []];

function markOf(member) {
  if (member.status !== 'alive') return member.status;
  if (member.impaired || member.problem) return 'warning';
  return inMaintenance(member) ? 'draining' : 'alive';
}

function drawDot(dot, member) {
  if (dot.member === member) return;
  dot.member = member;
  const title = sanitize(`${nameOf(member)}: ${[member.status, ...memberNotes(member)].join(', ')}`);
  setClass(dot, `state ${markOf(member)}`);
  if (dot.title !== title) dot.title = title;
  setText(dot, members.size <= 40 ? nameOf(member) : '');
}

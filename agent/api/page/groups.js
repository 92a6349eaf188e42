/* A dot for each member, in groups. */

const MOST_GROUPS = 20;

/* Tags that tell groups apart. One with another value for each member does not. */
function usefulTags(all) {
  const distinct = new Set(all.flatMap((member) => member.pairs));
  return groupBy(distinct, (pair) => pair.slice(0, pair.indexOf('='))).filter(([, some]) => some.length <= MOST_GROUPS)
    .map(([key]) => key).sort(compare);
}

function groupMembers(all, tag) {
  const titleOf = (member) => {
    const value = tagOf(member, tag);
    return !tag ? 'all' : value === undefined ? `no ${tag}` : `${tag}=${value}`;
  };
  const groups = groupBy(all, titleOf).map(([title, group]) => ({title, group}));
  return groups.sort((a, b) => compare(sortKey(a.title), sortKey(b.title)));
}

function drawGroups(all) {
  const tags = usefulTags(all);
  sync($('group-by'), ['', ...tags], (tag) => tag, makeOption, () => {});
  if (ui.groupBy === null && all.length) ui.groupBy = tags.includes('zone') ? 'zone' : tags[0] || '';
  $('group-by').value = ui.groupBy || '';
  sync($('groups'), groupMembers(all, ui.groupBy), ({title}) => title, makeGroup, drawGroup);
}

function makeOption(tag) {
  const option = make('option', '', tag || 'nothing');
  option.value = tag;
  return option;
}

function makeGroup({title}) {
  const button = make('button', '', title);
  button.onclick = () => find(title.includes('=') ? title : '');
  /* The text says the same as the dots, and the table more: screen readers need not go through a thousand dots. */
  const dots = make('div', 'dots');
  dots.setAttribute('aria-hidden', 'true');
  return make('li', '', make('div', '', button, make('p', 'quiet')), dots);
}

function drawGroup(item, {group}) {
  const dots = item.lastChild;
  setContent(item.querySelector('p'), summarize(group));
  setClass(dots, `dots ${members.size <= 40 ? 'named' : members.size > 400 ? 'many' : ''}`);
  sync(dots, group, (member) => member.address, makeDot, drawDot);
}

function summarize(group) {
  return ['failed', 'suspect', 'left', 'alive'].flatMap((state) => {
    const some = group.filter((member) => member.status === state);
    if (some.length === 0) return [];
    return [...(some.length === 1 && state !== 'alive' ? [called(some[0])] : [`${some.length}`]), ` ${state}`, ', '];
  }).slice(0, -1);
}

function makeDot(member) {
  const dot = make('i');
  dot.onclick = () => find(nameOf(member));
  return dot;
}

function drawDot(dot, member) {
  const title = tame(`${nameOf(member)}: ${member.status}`);
  setClass(dot, `state ${member.status}`);
  if (dot.title !== title) dot.title = title;
  setText(dot, members.size <= 40 ? nameOf(member) : '');
}

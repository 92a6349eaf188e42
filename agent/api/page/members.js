/* The table of members, and the view of the network between them. */

/* The instances of a member for the table and the search, with the lost ones. `state` is empty for a passing one. */
function labelInstances({services: offered, lost, status}) {
  const isSame = (instance, loss) => (instance.endpoint || instance.id) === loss.id;
  const label = (instance) => {
    const loss = lost.find((each) => isSame(instance, each));
    /* The agent lists only the latest losses. */
    const isLost = loss || (status === 'failed' && instance.state !== 'draining' &&
      services.get(instance.name.toLowerCase())?.lost > 0);
    const state = isLost ? 'lost' : conditionOf(instance).replace('passing', instance.warning ? 'warning' : '');
    return {...instance, instance_id: loss?.instance_id,
      state: status !== 'failed' && failsWhileDrained(instance) ? 'draining, failing' : state};
  };
  return [...offered, ...lost.filter((loss) => !offered.some((instance) => isSame(instance, loss)))].map(label);
}

function describeName(member) {
  const notes = [...member.program ? ['program'] : [], ...memberNotes(member), ...credentialLabels(member)];
  return [memberLink(member), notes.length > 0 && makeNote(notes.join(', '))];
}

/* A comma is inside its label, or it would begin a line after a label that wraps. */
function describeOffered(member) {
  const all = labelInstances(member), key = `instances ${memberKey(member)}`;
  const shown = all.length <= 9 || ui.expanded.has(key) ? all :
    all.toSorted((a, b) => Boolean(b.state) - Boolean(a.state)).slice(0, 8);
  return [shown.map(({name, id, endpoint = id, state}, index) => [make('span', 'whole', serviceLink(name, endpoint),
    id !== endpoint && [' (', isolate(id), ')'], state && [' ', make('b', '', state)], index < all.length - 1 && ','),
  ' ']), shown.length < all.length && makeExpander(key, `and ${all.length - shown.length} others`)];
}

const memberColumns = [
  {title: 'Member', cell: describeName, order: (member) => member.rank},
  {title: 'State', cell: ({mark, status}) => makeState(mark, status), order: (member) => stateOrder[member.mark]},
  {title: 'Since', cell: (member) => member.since && [isOlderThanAgent(member) && '≥\u00a0', age(member.since)],
    order: (member) => -(member.since || 0)},
  {title: 'RTT', cell: (member) => member.self ? 'self' : isLive(member) && milliseconds(member.rtt_s),
    order: (member) => member.rtt_s || 0},
  {title: 'Address', cell: (member) => member.address, order: (member) => sortKey(member.address)},
  {title: 'Version', cell: versionOf, order: (member) => sortKey(versionOf(member))},
  {title: 'Services', cell: describeOffered, order: (member) => labelInstances(member).map(({id}) => id).join()},
  {title: 'Tags', cell: (member) => formatTags(member.pairs), order: (member) => member.pairs.join()},
];

/* The route has `sort=rtt`, or `sort=-rtt` for a descending order. */
function readSort() {
  const name = route.sort?.replace(/^-/, ''), isDescending = Boolean(route.sort?.startsWith('-'));
  return {isDescending, column: memberColumns.find(({title}) => title.toLowerCase() === name) ?? memberColumns[1]};
}

/* The sort is stable, so ties stay sorted by name. */
const sortMembers = memoize((subset, column, isDescending) => subset.map((member) => [member, column.order(member)])
  .sort(([, a], [, b]) => (isDescending ? -1 : 1) * compare(a, b)).map(([member]) => member));

function makeMemberTable(subset) {
  const {column: sorted, isDescending} = readSort();
  const makeHeading = (column) => {
    const sort = `${column === sorted && !isDescending ? '-' : ''}${column.title.toLowerCase()}`;
    const direction = column !== sorted ? null : isDescending ? 'descending' : 'ascending';
    return make('th', {scope: 'col', role: 'columnheader', 'aria-sort': direction},
      make('button', {onclick: () => amendRoute({sort})}, column.title));
  };
  return makeTable('table', memberColumns.map((column) => ({...column, heading: makeHeading(column)})),
    sortMembers(subset, sorted, isDescending, versions.size), memberKey);
}

const listAllMembers = memoize((byAddress) => [...byAddress.values()]);

function describeMembersTitle() {
  const makeTab = (view, text) =>
    make('a', {href: fragment({view}), 'aria-current': viewName() === view ? 'page' : null}, text);
  return make('div', {key: 'title', class: 'title'}, makeSubject('Members'),
    make('p', 'quiet', summarize(listAllMembers(members)), unlistedLeftCount > 0 && `, ${unlistedLeftCount} left`),
    make('nav', {class: 'switch', 'aria-label': 'Members'}, makeTab('members', 'List'), makeTab('network', 'Network')));
}

const describeMembersView = () => [describeMembersTitle(), describeFindingsOf('members'),
  make('section', {key: 'list', class: 'card'}, isLoaded() ? makeMemberTable(listAllMembers(members)) : makeLoading())];

const describeNetworkView = () => [describeMembersTitle(), describeReachability(),
  make('div', {key: 'more', class: 'columns'}, describeViews(), describePropagation())];

/* The member table. */

/* A column has a `text`, which can change at any time, or `parts`, which change only with the member. */
const columns = [
  {title: 'Member', parts: describeName, order: (member) => member.rank},
  {title: 'State', text: (member) => member.status, order: (member) => stateOrder[member.status]},
  {title: 'Since', text: (member) => age(member.since), order: (member) => -(member.since || 0)},
  {title: 'RTT', text: (member) => member.self ? 'self' : milliseconds(member.rtt_s),
    order: (member) => member.rtt_s || 0},
  {title: 'Address', text: (member) => member.address, order: (member) => sortKey(member.address)},
  {title: 'Version', text: versionOf, order: (member) => sortKey(versionOf(member))},
  {title: 'Services', parts: describeInstances, order: (member) => labelInstances(member).map(({id}) => id).join()},
  {title: 'Tags', parts: (member) => formatTags(member.pairs), order: (member) => member.pairs.join()},
];

function describeName(member) {
  const notes = [...memberNotes(member), ...credentialLabels(member)].join(', ');
  return [memberLink(member), ...notes ? [make('small', 'quiet', notes)] : []];
}

function describeInstances(member) {
  return labelInstances(member).flatMap(({name, id, endpoint = id, state}, i, all) => {
    const label = make('span', 'whole', serviceLink(name, endpoint),
      ...id !== endpoint ? [' (', make('bdi', '', id), ')'] : [], ...state ? [' ', make('b', '', state)] : []);
    if (i === all.length - 1) return [label];
    label.append(',');    /* after a label that wraps, the comma would begin a line */
    return [label, ' '];
  });
}

function sortMembers(subset) {
  const by = columns[ui.sort].order, direction = ui.descending ? -1 : 1;
  const keyed = subset.map((member) => ({member, key: by(member)}));
  /* The sort is stable, so ties stay sorted by name. */
  return keyed.sort((a, b) => direction * compare(a.key, b.key)).map(({member}) => member);
}

function drawTable(all) {
  const subset = searchMembers(all);
  reconcile($('table').tHead.rows[0], columns, ({title}) => title, makeHeading, drawHeading);
  reconcile($('table').tBodies[0], sortMembers(subset).slice(0, ui.rows), memberKey, makeRow, drawRow);
  $('table').hidden = subset.length === 0;
  setText($('found'), ui.search ? describeMatches(subset, all) : '');
  drawMoreButton($('more'), subset.length - ui.rows);
}

/* Former members are found for their lost instances, and are not among the members that the page counts. */
function describeMatches(subset, all) {
  const formerCount = subset.filter(isFormer).length;
  const listed = `${subset.length - formerCount} of ${all.length + unlistedLeftCount} members`;
  if (formerCount === 0) return listed;
  return `${formerCount < subset.length ? `${listed}, and ` : ''}${count(formerCount, 'former member')}`;
}

function makeHeading(column) {
  const button = make('button', '', column.title), heading = make('th', '', button), index = columns.indexOf(column);
  heading.scope = 'col';
  heading.setAttribute('role', 'columnheader');
  button.onclick = () => {
    ui.descending = ui.sort === index && !ui.descending;
    ui.sort = index;
    draw();
  };
  return heading;
}

function drawHeading(heading, column) {
  if (columns[ui.sort] === column) heading.setAttribute('aria-sort', ui.descending ? 'descending' : 'ascending');
  else heading.removeAttribute('aria-sort');
}

function makeRow() {
  const row = make('tr', '', ...columns.map((_, i) => make(i === 0 ? 'th' : 'td')));
  row.setAttribute('role', 'row');
  [...row.cells].forEach((cell, i) => cell.setAttribute('role', i === 0 ? 'rowheader' : 'cell'));
  row.cells[0].append(make('span'));
  /* On a phone, each cell shows the title of its column. */
  [...row.cells].slice(1).forEach((cell, i) => {
    cell.dataset.label = columns[i + 1].title;
    cell.append(make('span'));
  });
  return row;
}

function drawRow(row, member) {
  columns.forEach(({text, parts}, i) => {
    const content = row.cells[i].firstChild;
    if (text) setText(content, text(member));
    else if (row.member !== member) setContent(content, parts(member));
    setClass(row.cells[i], content.firstChild ? '' : 'empty');
  });
  setClass(row.cells[1].firstChild, `state ${member.status}`);
  row.member = member;
}

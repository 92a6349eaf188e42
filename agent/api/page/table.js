/* The member table. The search box is its only filter: clicking a count, group or dot fills in the search box. */

const columns = [
  {title: 'Member', text: nameOf, order: (member) => member.rank},
  {title: 'State', text: (member) => member.status, order: (member) => stateOrder[member.status]},
  {title: 'Since', text: (member) => age(member.since), order: (member) => -(member.since || 0)},
  {title: 'RTT', text: (member) => member.self ? 'self' : milliseconds(member.rtt_s),
    order: (member) => member.rtt_s || 0},
  {title: 'Address', text: (member) => member.address, order: (member) => sortKey(member.address)},
  {title: 'Version', text: (member) => member.version || '', order: (member) => sortKey(member.version || '')},
  {title: 'Services', text: (member) => member.serviceLabels.join(', '),
    order: (member) => member.serviceLabels.join()},
  {title: 'Tags', text: (member) => member.pairs.join('  '), order: (member) => member.pairs.join()},
];

/* Exact matches win, so zone=a does not match zone=ab. Without an exact match, search for substrings. */
function filterMembers(all) {
  const text = ui.search.trim().toLowerCase();
  if (!text) return all;
  const exact = all.filter((member) => member.words.includes(text));
  return exact.length ? exact : all.filter((member) => member.words.some((word) => word.includes(text)));
}

function sortMembers(subset) {
  const by = columns[ui.sort].order, direction = ui.descending ? -1 : 1;
  const keyed = subset.map((member) => ({member, key: by(member)}));
  /* The sort is stable, so ties stay sorted by name. */
  return keyed.sort((a, b) => direction * compare(a.key, b.key)).map(({member}) => member);
}

function drawTable(all) {
  const subset = filterMembers(all), rest = subset.length - ui.rows;
  reconcile($('table').tHead.rows[0], columns, ({title}) => title, makeHeading, drawHeading);
  reconcile($('table').tBodies[0], sortMembers(subset).slice(0, ui.rows), (member) => member.address, makeRow, drawRow);
  setText($('found'), ui.search ? `${subset.length} of ${all.length} members` : '');
  $('more').hidden = rest <= 0;
  setText($('more'), `Show ${rest} more`);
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
  row.cells[0].append(make('bdi'), make('small', 'quiet'));
  /* On a phone, each cell shows the title of its column. */
  [...row.cells].slice(1).forEach((cell, i) => {
    cell.dataset.label = columns[i + 1].title;
    cell.append(make('span'));
  });
  return row;
}

function drawRow(row, member) {
  columns.forEach((column, i) => {
    const text = column.text(member);
    setText(row.cells[i].firstChild, text);
    setClass(row.cells[i], text ? '' : 'empty');
  });
  setText(row.cells[0].lastChild, [...memberNotes(member), ...credentialLabels(member)].join(', '));
  setClass(row.cells[1].firstChild, `state ${member.status}`);
}

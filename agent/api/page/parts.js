/* The building blocks of the views. */

const PAGE_ROWS = 50;

const makeState = (mark, ...content) => make('span', `state ${mark}`, content);
const makeNote = (...content) => make('small', 'quiet', content);

/* Each view has one `subject`, which gets the focus when the view opens. */
const makeSubject = (...content) => make('h1', {id: 'subject', tabindex: -1}, content);
const makeTitle = (title, note) =>
  make('div', {key: 'title', class: 'title'}, makeSubject(title), make('p', 'quiet', note));

const makeCard = (id, title, extra, ...content) =>
  make('section', {id, class: 'card', 'aria-labelledby': `${id}-title`},
    make('div', 'heading', make('h2', {id: `${id}-title`}, title), extra), content);

/* `facts` are pairs of a label and a value. Those without a value are omitted. */
const makeFacts = (facts) => make('dl', {id: 'facts'}, facts.filter(([, value]) => value)
  .map(([label, value]) => make('div', {key: label}, make('dt', '', label), make('dd', '', value))));

/* The top of the view of one member, service, election or job. `problems` are diagnoses. */
function makeSubjectBanner({kind, name, mark, sentence, problems = []}) {
  return make('div', {id: 'subject-banner', class: `banner state ${link.error ? 'left' : mark}`}, make('div', '',
    makeSubject(make('span', 'kind', `${kind} `), isolate(name)),
    make('p', {id: 'subject-state'}, link.error && 'Last known: ', sentence), makeDiagnoses('problems', problems)));
}

/* Says nothing about the subject before the agent has answered. */
const describeUnknown = (kind, name) => makeSubjectBanner({kind, name, mark: 'left',
  sentence: isLoaded() ? `This agent does not know the ${kind}.` : 'Waiting for the agent.'});

const makeLoading = () => make('p', {key: 'loading', class: 'quiet'}, 'Waiting for the agent.');

/* Shows the first items, and a button for more. If that button disappears, the first new item gets the focus. */
function withLimit(id, items, limit, describeList) {
  const length = ui.limits.get(id) ?? limit, step = Math.min(items.length - length, 4 * PAGE_ROWS);
  const extend = ({target: button}) => {
    ui.limits.set(id, length + step);
    draw();
    if (!button.isConnected) focusInPlace(($(id).tBodies?.[0] ?? $(id)).children[length]);
  };
  const label = `Show ${step} more${length + step < items.length ? ` of ${formatNumber(items.length - length)}` : ''}`;
  return [describeList(items.slice(0, length)),
    step > 0 && make('button', {id: `more-${id}`, class: 'plain', onclick: extend}, label)];
}

/* A column has a `title`, a function for its `cell`, and optionally its own `heading`. The roles are explicit because
 * browsers drop the implicit ones when the phone layout changes `display`. */
function makeTable(id, columns, items, keyOf) {
  const headings = columns.map(({title, heading}) =>
    heading ?? make('th', {scope: 'col', role: 'columnheader'}, title));
  const makeCell = (item, {title, cell}, index) => index === 0 ? make('th', {role: 'rowheader'}, cell(item)) :
    make('td', {role: 'cell', 'data-label': title}, make('div', '', cell(item)));
  const makeRow = (item) =>
    make('tr', {key: keyOf(item), role: 'row'}, columns.map((column, index) => makeCell(item, column, index)));
  return withLimit(id, items, PAGE_ROWS, (shown) => make('table', {id, class: 'list', role: 'table'},
    make('thead', {role: 'rowgroup'}, make('tr', {role: 'row'}, headings)),
    make('tbody', {role: 'rowgroup'}, shown.map(makeRow))));
}

/* The Clipboard API needs HTTPS or loopback, but copying the selection works everywhere. */
function copyCommand({currentTarget: button}) {
  getSelection().selectAllChildren(button.previousSibling);
  if (!document.execCommand('copy')) return;
  patch($('announcement'), 'Copied');
  button.dataset.copied = '';
  setTimeout(() => delete button.dataset.copied, 1500);
}

const makeCommand = (command) => make('span', 'command', make('code', '', command),
  make('button', {class: 'copy', 'aria-label': `Copy ${command}`, onclick: copyCommand}));

/* A name comes from the network, so a shell must take it for exactly one word. A backslash stays outside the quotes,
 * where fish would interpret it. Characters that the page cannot show are given as bytes. */
function shellWord(name) {
  if (/^\w[\w.:@=-]*$/.test(name)) return name;
  const quote = (part) => {
    if (part === '\'' || part === '\\') return `\\${part}`;
    return /[\p{C}\u00a0]/u.test(part) ? `$'${encodeURIComponent(part).replaceAll('%', '\\x')}'` : `'${part}'`;
  };
  return name.split(/(['\\\p{C}\u00a0])/u).filter(Boolean).map(quote).join('');
}

/* A name that begins with a hyphen must not pass for a flag. */
const makeCommandFor = (command, name) =>
  makeCommand(`${command} ${name.startsWith('-') ? '-- ' : ''}${shellWord(name)}`);

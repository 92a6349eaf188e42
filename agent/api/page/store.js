/* The key-value store: its state, and its entries for a client that may read them. Only this view requests them. */

const MAX_ENTRIES = 200;
const RESERVED_PREFIX = 'selkie/';

function formatBytes(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return `${Number((bytes / 1024 ** power).toPrecision(3))} ${units[power]}`;
}

/* A store can have megabytes. The listing has one entry per line, between a first and a last line, and the agent
 * produces it only as fast as it is read. */
async function readEntries(response, isShown) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  const entries = [];
  let rest = '', isComplete = false;
  while (!isComplete && entries.length <= MAX_ENTRIES) {
    const {done, value} = await reader.read();
    if (done) throw new Error('the listing was cut short');
    const lines = (rest + value).split('\n');
    rest = lines.pop();
    isComplete = lines.includes(']}');
    entries.push(...lines.filter((line) => line.startsWith('{') && !line.endsWith('['))
      .map((line) => JSON.parse(line.replace(/,$/, ''))).filter(isShown));
  }
  reader.cancel();
  return entries;
}

async function loadStore(about) {
  if (!about.kv || !about.may_read_store) return {};
  const prefix = route.prefix ?? '';
  /* selkie's own records would bury the user's, so they appear only if the prefix asks for them. */
  const isShown = ({key}) => prefix.startsWith(RESERVED_PREFIX) || !key.startsWith(RESERVED_PREFIX);
  try {
    const response = await request(`v1/kv?stale=true&prefix=${encodeURIComponent(prefix)}`);
    return {entries: await readEntries(response, isShown)};
  } catch (error) {
    if (!error.status) throw error;
    return {refusal: error.message};
  }
}

const entryKey = ({key, member}) => `${key} ${member?.address}`;

function describeValue(entry) {
  if (entry.value !== undefined) return make('code', 'value', formatLongText(entry.value, entryKey(entry)));
  return make('span', 'quiet', `${count(atob(entry.value_base64).length, 'byte')}, not text`);
}

function describeEntryNotes({ttl_s: ttl, member, author, orphan}) {
  const notes = [ttl && `expires in ${duration(Math.ceil(ttl))}`, member && ['ephemeral, of ', memberLink(member)],
    author && ['written by ', isolate(author)], orphan && 'orphan'];
  return separate(notes.filter(Boolean), '; ');
}

function explainNoEntries(prefix) {
  const mayHideKeys = prefix !== RESERVED_PREFIX && RESERVED_PREFIX.startsWith(prefix);
  const exception = mayHideKeys ? `, apart from selkie's own keys, which the prefix \`${RESERVED_PREFIX}\` lists` : '';
  return `${prefix ? 'No key has this prefix here' : 'This agent has no entry'}${exception}.`;
}

function describeEntries() {
  if (!agent.may_read_store) {
    return make('p', 'quiet', formatAdvice('Values may be secrets, so only a browser that has logged in with the ' +
      'token of `http-token` sees the entries. On the agent\'s machine, `selkie kv list` prints them.'));
  }
  if (!isLoaded()) return makeLoading();
  const {entries = [], refusal} = loaded;
  if (entries.length === 0) return make('p', 'quiet', refusal ?? formatAdvice(explainNoEntries(route.prefix ?? '')));
  const columns = [{title: 'Key', cell: ({key}) => make('code', '', isolate(key))},
    {title: 'Value', cell: describeValue}, {title: 'Notes', cell: describeEntryNotes}];
  return [makeTable('entry-list', columns, entries.slice(0, MAX_ENTRIES), entryKey), entries.length > MAX_ENTRIES &&
    make('p', 'quiet', `These are the first ${MAX_ENTRIES} entries. Enter a prefix to see others.`)];
}

function setPrefix(text) {
  replaceRoute({...route, prefix: text || undefined});
  loadView();
}

function describeStoreView() {
  const store = agent.kv, title = makeTitle('Store', 'this agent\'s copy of the key-value store');
  if (!store) return [title, make('p', 'card quiet', 'This agent has no store.')];
  const {synced, unsynced_reason: reason, stalled, file, size, limit} = store;
  const state = [synced ? 'synced' : 'not synced', reason && `: ${reason}`, stalled && ', and too full for writes'];
  const facts = [
    ['State', make('span', {id: 'store-state', class: `state ${synced && !stalled ? 'alive' : 'warning'}`}, state)],
    /* `entries` includes selkie's own, such as instance records. `size` counts only the user's. */
    ['Size', make('span', {id: 'store-size'}, makeMeter(Math.min(1, size / limit)),
      `${formatBytes(size)} of ${formatBytes(limit)} used`)],
    ['File', !file ? 'none: it is only in memory' : file.failing ? 'it cannot be written' : formatBytes(file.size)],
    ['Orphans', store.orphans]];
  const filter = agent.may_read_store && make('input', {id: 'prefix', type: 'search', value: route.prefix ?? '',
    placeholder: 'Key prefix', 'aria-label': 'Key prefix', autocomplete: 'off', spellcheck: false,
    oninput: ({target}) => setPrefix(target.value)});
  return [title, describeFindingsOf('store'), makeCard('store', 'State', null, makeFacts(facts)),
    makeCard('entries', 'Entries', filter, describeEntries())];
}

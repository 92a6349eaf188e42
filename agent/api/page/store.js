/* The key-value store: its size and state. The UI never requests keys or values, which may be secrets. */

const STORE_NEARLY_FULL = 0.9;    /* as in the alert */
const STORE_SYNC_GRACE_S = 20;    /* an agent that is alone needs 15 s to become synced */

function formatBytes(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return `${Number((bytes / 1024 ** power).toPrecision(3))} ${units[power]}`;
}

function diagnoseStore() {
  const store = agent.kv;
  return store ? [diagnoseStoreSpace(store), diagnoseStoreSync(store)] : [];
}

function diagnoseStoreSpace(store) {
  if (store.file && store.file.failing) {
    return diagnosis('suspect', 'store file', 'This agent cannot write the file of its store: see its log.');
  }
  if (store.stalled) {
    return diagnosis('failed', 'store stalled', 'The store of this agent is too full for the writes of other members.');
  }
  if (store.size > STORE_NEARLY_FULL * store.limit) {
    return diagnosis('suspect', 'store full', `The store is ${Math.floor(100 * store.size / store.limit)} % full: `,
      'at the limit, new entries are refused.');
  }
  if (store.reserved_size > STORE_NEARLY_FULL * store.limit) {
    return diagnosis('suspect', 'store reserved', 'The space for reserved keys is nearly full: ',
      'at the limit, new records of instances and jobs are refused.');
  }
  return null;
}

function diagnoseStoreSync(store) {
  if (store.file_aside) {
    return diagnosis('suspect', 'store aside', 'The store file of this agent had another cluster name or key, ',
      'and is kept aside: see its log.');
  }
  if (store.synced || agent.uptime_s < STORE_SYNC_GRACE_S) return null;
  return diagnosis('suspect', 'store sync', 'The store of this agent is not synced, so its entries may be stale.');
}

function drawStore() {
  const store = agent.kv;
  $('store').hidden = !store;
  if (!store) return;
  setClass($('store-state'), `state end ${store.synced ? 'alive' : 'suspect'}`);
  setText($('store-state'), store.synced ? 'synced' : 'not synced');
  setText($('store-size'), `${store.entries.toLocaleString('en')} ${store.entries === 1 ? 'entry' : 'entries'}, ` +
    `${formatBytes(store.size)} of ${formatBytes(store.limit)}`);
}

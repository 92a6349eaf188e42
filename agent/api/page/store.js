/* The key-value store: its size and state. The UI never requests keys or values, which may be secrets. */

function formatBytes(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return `${Number((bytes / 1024 ** power).toPrecision(3))} ${units[power]}`;
}

function drawStore() {
  const store = agent.kv;
  $('store').hidden = !store;
  if (!store) return;
  setClass($('store-state'), `state end ${store.synced ? 'alive' : 'warning'}`);
  setText($('store-state'), store.synced ? 'synced' : 'not synced');
  /* `entries` includes selkie's own, such as instance records. `size` counts only the user's. */
  setText($('store-size'), `${formatBytes(store.size)} of ${formatBytes(store.limit)} used`);
}

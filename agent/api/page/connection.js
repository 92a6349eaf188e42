/* Where the data comes from: the API of the agent that served this page. */

/* Without the name and password that somebody may have put into the address: browsers refuse to send those. */
const BASE = location.origin + location.pathname;
const SILENCE_MS = 25000;    /* the agent sends a heartbeat every 10 s */
const KINDS = ['*', 'service-passing', 'service-failing', 'service-draining', 'leader', 'log:warning'];
let ahead = 0;               /* of this machine's clock: so much is that of the agent's */

/* The field Date has whole seconds, so small differences mean nothing. */
function noteClock(response) {
  const difference = Date.parse(response.headers.get('Date')) - Date.now();
  ahead = Math.abs(difference) > 2000 ? difference : 0;
}

/* A connection can die without a word, as when a laptop sleeps. So an answer that takes this long counts as none. */
async function get(path, timeoutMs = 8000) {
  const response = await fetch(BASE + path, {signal: AbortSignal.timeout(timeoutMs)});
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  noteClock(response);
  return response.json();
}

function listen(listener) {
  const stream = new EventSource(`${BASE}v1/events?last=200&${KINDS.map((kind) => `event=${kind}`).join('&')}`);
  let heard = Date.now();
  const tell = ({type, lastEventId, data}) => {
    heard = Date.now();
    if (type !== 'heartbeat') listener.event({id: lastEventId, past: type === 'past', ...JSON.parse(data)});
  };
  const again = () => {
    clearInterval(watch);
    stream.close();
    listener.connected(false);
    setTimeout(listen, 3000, listener);
  };
  const watch = setInterval(() => Date.now() - heard > SILENCE_MS && again(), 1000);
  ['message', 'past', 'heartbeat'].forEach((type) => stream.addEventListener(type, tell));
  stream.onopen = () => {
    heard = Date.now();
    listener.connected(true);
  };
  stream.onerror = () => {
    listener.connected(false);
    /* The browser tries again by itself, but not after an answer such as 503. */
    if (stream.readyState === EventSource.CLOSED) again();
  };
}

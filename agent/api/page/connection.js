/* The client for the API of the agent that served this page. */

/* Omits any user name and password in the URL, because fetch() rejects URLs with credentials. */
const BASE = location.origin + location.pathname;
const STREAM_TIMEOUT_MS = 25000;    /* the agent sends a heartbeat every 10 s */
const KINDS = ['*', 'service-passing', 'service-failing', 'service-draining', 'service-removed', 'leader:*',
  'member-impairment', 'log:warning'];
let clockOffset = 0;               /* the agent's clock minus the browser's, in milliseconds */

/* The Date header has a resolution of one second, so ignore small offsets. */
function updateClockOffset(response) {
  const difference = Date.parse(response.headers.get('Date')) - Date.now();
  clockOffset = Math.abs(difference) > 2000 ? difference : 0;
}

/* A connection can die silently, for example when a laptop sleeps, so every request has a timeout. */
async function get(path, timeoutMs = 8000) {
  const headers = {'X-Requested-With': 'selkie'};    /* proves that this is no cross-site request */
  const response = await fetch(BASE + path, {headers, signal: AbortSignal.timeout(timeoutMs)});
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  updateClockOffset(response);
  return response.json();
}

/* A browser opens at most six connections to one host, for all tabs together, so only a visible tab has a stream. */
function subscribe(listener) {
  let closeStream = () => {};
  const followVisibility = () => {
    closeStream();
    closeStream = document.hidden ? () => {} : openStream(listener, followVisibility);
    if (document.hidden) listener.suspended();
  };
  document.addEventListener('visibilitychange', followVisibility);
  followVisibility();
}

/* Calls `retry` some time after the stream has broken. Returns a function that closes the stream. */
function openStream(listener, retry) {
  const filters = KINDS.map((kind) => `event=${kind}`).join('&');
  const stream = new EventSource(`${BASE}v1/events?last=200&brief=true&${filters}`);
  let retryTimer = null;
  let receivedAt = Date.now();
  const dispatch = ({type, lastEventId, data}) => {
    receivedAt = Date.now();
    const event = {id: lastEventId, past: type === 'past', ...JSON.parse(data)};
    /* The list of events is only the recent past, and each connection fetches the state anew. */
    if (type !== 'heartbeat' && event.kind !== 'lost') listener.event(event);
  };
  const close = () => {
    clearInterval(watchdog);
    clearTimeout(retryTimer);
    stream.close();
  };
  const reconnect = () => {
    close();
    listener.connected(false);
    retryTimer = setTimeout(retry, 3000);
  };
  const watchdog = setInterval(() => Date.now() - receivedAt > STREAM_TIMEOUT_MS && reconnect(), 1000);
  ['message', 'past', 'heartbeat'].forEach((type) => stream.addEventListener(type, dispatch));
  stream.onopen = () => {
    receivedAt = Date.now();
    listener.connected(true);
  };
  stream.onerror = () => {
    listener.connected(false);
    /* The browser reconnects automatically, except after an HTTP error such as 503. */
    if (stream.readyState === EventSource.CLOSED) reconnect();
  };
  return close;
}

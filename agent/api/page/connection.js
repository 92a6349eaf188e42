/* The client for the API of the agent that served this page. */

/* Omits any user name and password in the URL, because fetch() rejects URLs with credentials. */
const BASE = location.origin + location.pathname;
const STREAM_TIMEOUT_MS = 25000;    /* the agent sends a heartbeat every 10 s */
const KINDS = ['*', 'service-passing', 'service-failing', 'service-draining', 'service-removed', 'leader:*',
  'member-impairment', 'log:warning'];
const RETRY_MS = 3000;
let clockOffset = 0;               /* the agent's clock minus the browser's, in milliseconds */

/* The Date header has a resolution of one second, so ignore small offsets. */
function updateClockOffset(response) {
  const difference = Date.parse(response.headers.get('Date')) - Date.now();
  clockOffset = Math.abs(difference) > 2000 ? difference : 0;
}

/* A connection can die silently, for example when a laptop sleeps, so every request has a timeout. An error that the
 * agent has sent has a `status`. */
async function get(path, timeoutMs = 8000) {
  /* The header proves that this is no cross-site request, and keeps the browser's login dialog closed. */
  const headers = {'X-Requested-With': 'selkie'};
  const response = await fetch(BASE + path, {headers, signal: AbortSignal.timeout(timeoutMs)});
  const {ok, status} = response;
  /* Other routes also have the status 403 if the agent itself lacks a right. */
  if (status === 401 || (status === 403 && path === 'v1/agent')) logOut();
  if (!ok) {
    const {error = `status ${status}`} = await response.json().catch(() => ({}));
    throw Object.assign(new Error(error), {status});
  }
  updateClockOffset(response);
  return response.json();
}

/* An EventSource hides the status of an error, and opens the login dialog. So this request goes first. */
const checkAccess = () => get('v1/agent').then(() => true, () => false);

/* A browser opens at most six connections to one host, for all tabs together, so only a visible tab has a stream. */
function subscribe(listener) {
  let closeStream = () => {};
  const followVisibility = () => {
    closeStream();
    if (isLoggedOut) return;
    closeStream = document.hidden ? () => {} : openStream(listener, followVisibility);
    if (document.hidden) listener.suspended();
  };
  document.addEventListener('visibilitychange', followVisibility);
  followVisibility();
}

/* Calls `retry` after the stream has broken. Returns a function that closes the stream. */
function openStream(listener, retry) {
  const startedAt = Date.now();
  let stream = null;
  let retryTimer = null;
  let receivedAt = startedAt;
  let isClosed = false;
  const dispatch = ({type, lastEventId, data}) => {
    receivedAt = Date.now();
    const event = {id: lastEventId, past: type === 'past', ...JSON.parse(data)};
    /* The list of events is only the recent past, and each connection fetches the state anew. */
    if (type !== 'heartbeat' && event.kind !== 'lost') listener.event(event);
  };
  const close = () => {
    isClosed = true;
    clearInterval(watchdog);
    clearTimeout(retryTimer);
    stream?.close();
  };
  const reconnect = () => {
    close();
    listener.connected(false);
    retryTimer = setTimeout(retry, Math.min(RETRY_MS, startedAt + RETRY_MS - Date.now()));
  };
  const listen = () => {
    stream = new EventSource(`${BASE}v1/events?last=200&brief=true&${KINDS.map((kind) => `event=${kind}`).join('&')}`);
    ['message', 'past', 'heartbeat'].forEach((type) => stream.addEventListener(type, dispatch));
    stream.onopen = () => listener.connected(true);
    /* A reload that replaces the token ends the stream, which must not look like an outage until the next attempt. */
    stream.onerror = () => {
      checkAccess();
      reconnect();
    };
  };
  const watchdog = setInterval(() => Date.now() - receivedAt > STREAM_TIMEOUT_MS && reconnect(), 1000);
  checkAccess().then((isAllowed) => {
    if (isClosed) return;
    if (isAllowed) listen();
    else reconnect();
  });
  return close;
}

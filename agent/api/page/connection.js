/* The client for the API of the agent that served this page. */

/* Omits any user name and password in the URL, because fetch() rejects URLs with credentials. */
const BASE = location.origin + location.pathname;
const STREAM_TIMEOUT_MS = 25000;    /* the agent sends a heartbeat every 10 s */
const KINDS = ['*', 'service-passing', 'service-failing', 'service-draining', 'service-removed', 'leader:*',
  'member-impairment', 'log:warning', 'stopping'];
const HISTORY = 4000;               /* all that the agent keeps */
const RETRY_MS = 3000;
/* The header proves that this is no cross-site request, and keeps the browser's login dialog closed. */
const HEADERS = {'X-Requested-With': 'selkie'};
let lastEventId = '';
let respondedAt = 0;               /* when the latest response has arrived, with any status */
let clockOffset = 0;               /* the agent's clock minus the browser's, in milliseconds */

/* The Date header has a resolution of one second, so ignore small offsets. */
function updateClockOffset(response) {
  const difference = Date.parse(response.headers.get('Date')) - Date.now();
  clockOffset = Math.abs(difference) > 2000 ? difference : 0;
}

/* A connection can die silently, for example when a laptop sleeps, so every request has a timeout. An error that the
 * agent has sent has a `status`. */
async function request(path, timeoutMs = 8000) {
  const response = await fetch(BASE + path, {headers: HEADERS, signal: AbortSignal.timeout(timeoutMs)});
  const {ok, status} = response;
  respondedAt = Date.now();
  /* Other routes also have the status 403 if the agent itself lacks a right. */
  if (status === 401 || (status === 403 && path === 'v1/agent')) logOut();
  if (!ok) {
    const {error = `status ${status}`} = await response.json().catch(() => ({}));
    throw Object.assign(new Error(error), {status});
  }
  updateClockOffset(response);
  return response;
}

const get = async (path, timeoutMs) => (await request(path, timeoutMs)).json();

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

/* Calls `dispatch` with the fields of each server-sent event, until the stream ends. An EventSource would open the
 * login dialog, and a new one cannot send Last-Event-ID. */
async function readEvents(signal, opened, dispatch) {
  const url = `${BASE}v1/events?last=${HISTORY}&brief=true&${KINDS.map((kind) => `event=${kind}`).join('&')}`;
  const headers = {...HEADERS, ...lastEventId && {'Last-Event-ID': lastEventId}};
  const response = await fetch(url, {headers, signal, cache: 'no-store'});
  if (!response.ok) return;
  opened();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const frames = (rest + part.value).split('\n\n');
    rest = frames.pop();
    frames.forEach((frame) => dispatch(Object.fromEntries(frame.split('\n').map((line) => line.split(/: ?(.*)/s)))));
  }
}

/* Calls `retry` after the stream has broken. Returns a function that closes the stream. */
function openStream(listener, retry) {
  const startedAt = Date.now(), stream = new AbortController();
  let retryTimer = null;
  let receivedAt = startedAt;
  const dispatch = ({event: type, id, data}) => {
    receivedAt = Date.now();
    lastEventId = id ?? lastEventId;
    if (!data || type === 'heartbeat') return;
    const event = {id: id ?? null, past: type === 'past', ...JSON.parse(data)};
    /* The list of events is only the recent past, and each connection fetches the state anew. */
    if (event.kind !== 'lost') listener.event(event);
  };
  const close = () => {
    clearInterval(watchdog);
    clearTimeout(retryTimer);
    stream.abort();
  };
  const reconnect = () => {
    if (stream.signal.aborted) return;
    close();
    /* A reload that replaces the token ends the stream, which must not look like an outage. This request logs out. */
    get('v1/agent').catch(() => {});
    listener.connected(false);
    retryTimer = setTimeout(retry, Math.min(RETRY_MS, startedAt + RETRY_MS - Date.now()));
  };
  const watchdog = setInterval(() => Date.now() - receivedAt > STREAM_TIMEOUT_MS && reconnect(), 1000);
  readEvents(stream.signal, () => listener.connected(true), dispatch).then(reconnect, reconnect);
  return close;
}

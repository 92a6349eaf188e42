/* Whether the page is current. The data is stale from an error until the next complete refresh. A broken stream alone
 * only interrupts the list of events. */

const PULSE_MS = 2000;

const link = {
  error: null,        /* why the data is stale */
  isSilent: false,    /* the latest pulse has had no response */
  hasStream: null,    /* null: it is still connecting */
};

/* A frozen agent closes no connection, and the next refresh would take seconds to begin and to time out. */
async function checkPulse() {
  if (document.hidden || ui.pausedAt) return;
  const startedAt = Date.now();
  const markStale = (error) => {
    if (respondedAt >= startedAt || ui.pausedAt) return;
    Object.assign(link, {error, isSilent: true});
    draw();
  };
  const timer = setTimeout(markStale, PULSE_MS, new Error('no response'));
  await get('v1/agent').catch(markStale);
  clearTimeout(timer);
  if (link.isSilent && respondedAt >= startedAt) {
    link.isSilent = false;
    scheduleRefresh(0);
  }
}

const schedulePulse = repeat(checkPulse, () => PULSE_MS);

/* Returns a sentence, or null if the data is current. */
function explainStaleness() {
  if (!link.error) return null;
  const shown = refreshedAt ? ` Showing data from ${timeText(refreshedAt)}.` : '';
  if (link.isSilent) return `The agent is not responding.${shown}`;
  if (link.error.status) return `The agent answers with an error: ${link.error.message}.${shown}`;
  return `The agent has not sent the current state.${shown}`;
}

function describeConnection() {
  if (ui.pausedAt) return ['left', `${ui.isResuming ? 'resuming, ' : ''}paused at ${clock.format(ui.pausedAt)}`];
  if (link.error) return ['failed', 'stale, reconnecting'];
  if (!refreshedAt) return ['left', 'connecting'];
  return link.hasStream === false ? ['warning', 'polling, no events'] : ['alive', 'live'];
}

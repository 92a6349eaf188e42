/* Propagation latency: the histogram of selkie_propagation_seconds, and the latest sample. */

const shortTime = (seconds) => seconds < 1 ? `${Math.round(1000 * seconds)} ms` : `${Number(seconds.toFixed(1))} s`;

/* The last bucket has no upper bound. */
function labelBucket({up_to_s: limit, count}, i, buckets) {
  if (limit === null) return {count, label: 'more', words: `more than ${shortTime(buckets[i - 1].up_to_s)}`};
  return {count, label: `${Math.round(1000 * limit)}`, words: `up to ${shortTime(limit)}`};
}

function describePercentiles(buckets) {
  const sum = buckets.reduce((total, {count}) => total + count, 0);
  const [p50, p99] = [0.5, 0.99].map((part) => {
    let seen = 0;
    return buckets.find(({count}) => (seen += count) >= part * sum).words;
  });
  return `${sum} ${sum === 1 ? 'ack' : 'acks'} since this agent started: p50 ${p50}, p99 ${p99}.`;
}

function describeLatestSample({count, slowest_s: slowest, age_s: seconds}) {
  const who = count === 1 ? '1 member' : `${count} members`;
  return `Latest sample, ${ago(refreshedAt - 1000 * seconds)}: ${who} acked a test event within ${shortTime(slowest)}.`;
}

function drawPropagation() {
  const {every_s: every, buckets, latest} = agent.propagation || {};
  $('propagation').hidden = !latest && (!every || presentMembers().length < 2);
  $('latency').hidden = $('latency-unit').hidden = !latest;
  if (!latest) {
    if (every) setText($('latency-text'), `No samples yet. Expect one within ${age(now() - 3000 * every)}.`);
    return;
  }
  const bars = buckets.map(labelBucket), highest = Math.max(...bars.map(({count}) => count));
  setText($('latency-text'), `${describeLatestSample(latest)} ${describePercentiles(bars)}`);
  reconcile($('latency'), bars, ({label}) => label, makeBar, (item, bar) => drawBar(item, bar, highest));
}

function makeBar({label}) {
  const axis = make('small', '', label);
  axis.setAttribute('aria-hidden', 'true');
  return make('li', '', make('i'), axis, make('span', 'visually-hidden'));
}

/* The minimum height keeps a single outlier visible among thousands of samples. */
function drawBar(item, {count, words}, highest) {
  item.firstChild.style.height = count === 0 ? '0' : `${Math.max(3, 56 * count / highest)}px`;
  item.title = `${words}: ${count}`;
  setText(item.lastChild, item.title);
}

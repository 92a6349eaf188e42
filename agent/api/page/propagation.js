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

/* Only a few members ack each test event, whatever the size of the cluster. */
function describeLatestSample({count: acks, slowest_s: slowest, age_s: seconds}) {
  return `The latest test event, ${ago(refreshedAt - 1000 * seconds)}, reached a sample of ${count(acks, 'member')} ` +
    `within ${shortTime(slowest)}.`;
}

function describePropagation() {
  const {every_s: every, buckets, latest} = agent.propagation;
  const card = (...content) => makeCard('propagation', 'Propagation latency', null, content);
  if (!latest && !every) return card(make('p', 'quiet', 'This agent takes no samples.'));
  if (!latest) {
    const wait = presentMembers().length > 1 && ` Expect one within ${duration(Math.ceil(3 * every))}.`;
    return card(make('p', 'quiet', 'No samples yet.', wait));
  }
  const bars = buckets.map(labelBucket), highest = Math.max(...bars.map((bar) => bar.count));
  return card(make('p', 'quiet', `${describeLatestSample(latest)} ${describePercentiles(bars)}`),
    make('ol', {id: 'latency', 'aria-label': 'Histogram of propagation latency'},
      bars.map((bar) => describeBar(bar, highest))),
    make('p', {id: 'latency-unit', class: 'quiet', 'aria-hidden': true}, 'upper bound in milliseconds'));
}

/* The minimum height keeps a single outlier visible among thousands of samples. */
function describeBar({count: acks, words, label}, highest) {
  const height = acks === 0 ? '0' : `${Math.max(3, 56 * acks / highest)}px`, title = `${words}: ${acks}`;
  return make('li', {title}, make('i', {style: {height}}), make('small', {'aria-hidden': true}, label),
    make('span', 'visually-hidden', title));
}

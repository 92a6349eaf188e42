/* How long news takes: the histogram of selkie_propagation_seconds, and the latest measurement. */

const shortTime = (seconds) => seconds < 1 ? `${Math.round(1000 * seconds)} ms` : `${Number(seconds.toFixed(1))} s`;

/* The last bucket has no limit. */
function nameBucket({up_to_s: limit, count}, i, buckets) {
  if (limit === null) return {count, label: 'more', words: `more than ${shortTime(buckets[i - 1].up_to_s)}`};
  return {count, label: `${Math.round(1000 * limit)}`, words: `up to ${shortTime(limit)}`};
}

function describeDelays(buckets) {
  const sum = buckets.reduce((total, {count}) => total + count, 0);
  const [half, most] = [0.5, 0.99].map((part) => {
    let seen = 0;
    return buckets.find(({count}) => (seen += count) >= part * sum).words;
  });
  const took = half === most ? `99\u00a0% took ${most}` : `half took ${half}, and 99\u00a0% ${most}`;
  return `Of ${sum} confirmations since this agent started, ${took}.`;
}

function describeLatestDelays({count, slowest_s: slowest, age_s: seconds}) {
  const who = count === 1 ? '1 member' : `${count} members`;
  return `Latest sample, ${ago(heardAt - 1000 * seconds)}: ${who} confirmed a test event within ${shortTime(slowest)}.`;
}

function drawPropagation() {
  const {every_s: every, buckets, latest} = agent.propagation || {};
  $('propagation').hidden = !latest && (!every || presentMembers().length < 2);
  $('delays').hidden = $('delays-unit').hidden = !latest;
  if (!latest) {
    if (every) setText($('delays-text'), `Not measured yet. That takes up to ${age(Date.now() - 3000 * every)}.`);
    return;
  }
  const bars = buckets.map(nameBucket), highest = Math.max(...bars.map(({count}) => count));
  setText($('delays-text'), `${describeLatestDelays(latest)} ${describeDelays(bars)}`);
  sync($('delays'), bars, ({label}) => label, makeBar, (item, bar) => drawBar(item, bar, highest));
}

function makeBar({label}) {
  const axis = make('small', '', label);
  axis.setAttribute('aria-hidden', 'true');
  return make('li', '', make('i'), axis, make('span', 'unseen'));
}

/* One slow measurement among thousands still has a bar. */
function drawBar(item, {count, words}, highest) {
  item.firstChild.style.height = count === 0 ? '0' : `${Math.max(3, 56 * count / highest)}px`;
  item.title = `${words}: ${count}`;
  setText(item.lastChild, item.title);
}

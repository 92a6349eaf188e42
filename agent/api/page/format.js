/* Formatting of times, lists and texts. */

const clock = new Intl.DateTimeFormat('en', {hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23'});
const day = new Intl.DateTimeFormat('en', {month: 'short', day: 'numeric'});
const now = () => ui.pausedAt || Date.now();
const timeText = (time) => now() - time < 72000e3 ? clock.format(time) : day.format(time);

function duration(seconds) {
  if (seconds < 100) return `${seconds} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}

const age = (since) => since ? duration(Math.max(0, Math.round((now() - since) / 1000))) : '';
const ago = (since) => now() - since < 2000 ? 'just now' : `${age(since)} ago`;

function milliseconds(seconds) {
  if (seconds === null || seconds === undefined) return '';
  return `${Number((1000 * seconds).toPrecision(2))} ms`;
}

const formatNumber = (number) => number < 1000 ? `${number}` : number.toLocaleString('en');
const count = (number, noun) => `${formatNumber(number)} ${noun}${number === 1 ? '' : 's'}`;
const sinceText = (time, mayBeEarlier) => `since ${mayBeEarlier ? 'at least ' : ''}${timeText(time)}, ${ago(time)}`;
const escapePattern = (text) => text.replace(/[^\w\s]/g, '\\$&');
const separate = (parts, separator) => parts.map((part, i) => [i > 0 && separator, part]);

function makeExpander(key, label) {
  const expand = () => {
    ui.expanded.add(key);
    draw();
  };
  return make('button', {class: 'more', onclick: expand}, label);
}

/* a; a and b; a, b and c; a, b and 7 others, which is a button. `key` identifies the list within the view. */
function formatList(items, describe, key) {
  const isCut = items.length > 3 && !ui.expanded.has(key);
  const shown = (isCut ? items.slice(0, 2) : items)
    .map((item, i) => [i > 0 && (i === items.length - 1 ? ' and ' : ', '), describe(item)]);
  return make('span', '', shown, isCut && makeExpander(key, `\u00a0and ${items.length - 2} others`));
}

/* The spaces are for screen readers and the clipboard. */
const formatTags = (tags) => tags.map((tag) => [make('bdi', 'tag', tag), ' ']);

/* A payload can be thousands of bytes long, so the rest of a long text follows on request. It begins at a space if
 * possible, which keeps a name in one piece. */
function formatLongText(text, key, describe = (part) => part) {
  if (text.length <= 240 || ui.expanded.has(key)) return isolate(describe(text));
  const space = text.lastIndexOf(' ', 200);
  return make('bdi', '', describe(text.slice(0, space > 100 ? space : 200)), makeExpander(key, '… show all'));
}

/* "suspected by a; confirmed by b and c; first reported by d", at that time. */
function describeAccusers({suspected_by: first, confirmed_by: confirmers = [], reported_by: reporter}, time) {
  const others = confirmers.filter((address) => address !== first), linkTo = (address) => memberLinkAt(address, time);
  const clauses = [first && ['suspected by ', linkTo(first)],
    others.length > 0 && ['confirmed by ', formatList(others, linkTo, `accusers ${time}`)],
    reporter && ['first reported by ', isolate(linkMentions(reporter))]];
  return separate(clauses.filter(Boolean), '; ');
}

/* Returns up to two values of a tag that select exactly these members, or null. Such a tag, for example the zone, often
 * points to the cause of an outage. */
function sharedTag(subset) {
  const chosen = new Set(subset), present = presentMembers();
  for (const key of Object.keys(subset[0].tags || {})) {
    const values = new Set(subset.map((member) => tagOf(member, key)));
    const isShared = !values.has(undefined) && values.size <= 2 && subset.length >= 2 * values.size;
    if (isShared && present.every((member) => chosen.has(member) || !values.has(tagOf(member, key)))) {
      return [...values].sort(compare).map((value) => `${key}=${value}`);
    }
  }
  return null;
}

/* "all 4 members with zone=c", or their names, or "7 of 12 members" */
function describeMembers(subset) {
  const pairs = subset.length < presentMembers().length && sharedTag(subset);
  if (pairs) return [`all ${subset.length} members with `, formatList(pairs, isolate)];
  if (subset.length <= 3) return [formatList(subset, memberLink)];
  return [`${subset.length} of ${presentMembers().length} members`];
}

const capitalize = ([first, ...rest]) =>
  typeof first === 'string' ? [first[0].toUpperCase() + first.slice(1), ...rest] : [first, ...rest];

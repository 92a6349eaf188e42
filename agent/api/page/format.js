/* Formatting of times and member lists. */

const clock = new Intl.DateTimeFormat('en', {hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23'});
const day = new Intl.DateTimeFormat('en', {month: 'short', day: 'numeric'});
const timeText = (time) => Date.now() - time < 72000e3 ? clock.format(time) : day.format(time);

function duration(seconds) {
  if (seconds < 100) return `${seconds} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}

const age = (since) => since ? duration(Math.max(0, Math.round((Date.now() - since) / 1000))) : '';
const ago = (since) => Date.now() - since < 2000 ? 'just now' : `${age(since)} ago`;

function milliseconds(seconds) {
  if (seconds === null || seconds === undefined) return '';
  return `${Number((1000 * seconds).toPrecision(2))} ms`;
}

const nameElement = (member) => make('bdi', '', nameOf(member));
const nameElementAt = (address) => nameElement(members.get(address) || {address});

/* a; a and b; a, b and c; a, b and 7 others */
function formatList(names) {
  const shown = names.length > 3 ? names.slice(0, 2) : names;
  const last = names.length > 3 ? `${names.length - 2} others` : null;
  const all = last ? [...shown, last] : shown;
  return all.flatMap((name, i) => i === 0 ? [name] : [i === all.length - 1 ? ' and ' : ', ', name]);
}

const reporters = (member) => [...new Set([member.suspected_by, ...(member.confirmed_by || [])])].filter(Boolean);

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
  if (pairs) return [`all ${subset.length} members with `, ...formatList(pairs.map((pair) => make('bdi', '', pair)))];
  if (subset.length <= 3) return formatList(subset.map(nameElement));
  return [`${subset.length} of ${presentMembers().length} members`];
}

const capitalize = ([first, ...rest]) =>
  typeof first === 'string' ? [first[0].toUpperCase() + first.slice(1), ...rest] : [first, ...rest];

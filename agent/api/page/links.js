/* Links to the views of members, services, elections and jobs. */

const isolate = (text) => make('bdi', '', text);
const makeLink = (parameters, text) => make('a', {href: fragment(parameters)}, isolate(text));

/* A cloud gives a free address to the next machine, so a route has the member's name. It also has the address if the
 * name is in use twice. A member without a name goes by its address and its generation, which is its start time. */
function memberRoute({name, address, generation}) {
  if (name) return {member: name, at: membersByName.get(name)?.length > 1 ? address : undefined};
  const listed = members.get(address);
  return {member: address, generation: String(generation ?? (listed?.name === '' ? listed.generation : 0))};
}

const memberLink = (member) => makeLink(memberRoute(member), nameOf(member));

/* For a member that had this address at that time. One that has started since may be a stranger. */
function memberLinkAt(address, time) {
  const member = members.get(address);
  return member && member.generation - clockOffset <= time ? memberLink(member) : address;
}

const isIn = (list, text) => list.some(({name}) => name === text);

/* A service has a view only while it has instances. */
const serviceLink = (name, text = name) =>
  services.has(name.toLowerCase()) ? makeLink({service: name.toLowerCase()}, text) : isolate(text);
const electionLink = (name) => isIn(elections, name) ? makeLink({election: name}, name) : isolate(name);
const jobLink = (name) => makeLink({job: name}, name);

/* Returns the member that a word of a sentence names, unless the word can mean several things. */
function findMentioned(word) {
  if (members.has(word)) return members.get(word);
  const named = membersByName.get(word);
  if (!named || /^\d+$/.test(word) || services.has(word) || isIn(elections, word) || isIn(jobs, word)) return null;
  const candidates = named.length > 1 ? named.filter(({status}) => status !== 'left') : named;
  return candidates.length === 1 ? candidates[0] : null;
}

/* Returns the words and what is between them. A name with a space counts as one word, and the longest name wins. */
function splitWords(text) {
  const split = (part) => part.split(/([.:]?(?:[\s,;()]+|$))/).filter(Boolean);
  const names = spacedNames.filter((name) => text.includes(name)).map(escapePattern);
  if (names.length === 0) return split(text);
  return text.split(new RegExp(`(?<=^|[\\s(])(${names.join('|')})(?=[.:]?(?:[\\s,;()]|$))`))
    .flatMap((part, index) => index % 2 === 1 ? [part] : split(part));
}

function linkWord(word, area) {
  const member = findMentioned(word);
  if (member) return makeLink(memberRoute(member), word);
  if (membersByName.has(word) || /^\d+$/.test(word)) return null;
  if (area === 'services' && services.has(word)) return serviceLink(word);
  if (area === 'elections' && isIn(elections, word)) return electionLink(word);
  return area === 'jobs' && isIn(jobs, word) ? jobLink(word) : null;
}

/* Findings and log lines are plain sentences, in which this finds the names of members, and those of the area. */
function linkMentions(text, area) {
  const parts = [''];
  for (const word of splitWords(text)) {
    const anchor = linkWord(word, area);
    if (anchor) parts.push(anchor, '');
    else parts[parts.length - 1] += word;
  }
  return parts;
}

/* Links to the views of members and services. */

/* The value is encoded, so a name cannot add a parameter. A colon is harmless, and keeps an address readable. */
const fragment = (key, value) => `#${key}=${encodeURIComponent(value).replaceAll('%3A', ':')}`;

function makeLink(href, text) {
  const anchor = make('a', '', make('bdi', '', text));
  anchor.href = href;
  return anchor;
}

/* A link has the member's address, because a name can be missing or duplicate, unless another member has taken it. */
const memberHref = (member) =>
  fragment('member', members.has(member.address) && !isListed(member) ? member.name : member.address);
const memberLink = (member) => makeLink(memberHref(member), nameOf(member));
const memberLinkAt = (address) => memberLink(members.get(address) || {address});
const isService = (text) => services.some(({name}) => name === text);

/* A service has a view only while it has instances. */
const serviceLink = (name, text = name) =>
  isService(name.toLowerCase()) ? makeLink(fragment('service', name.toLowerCase()), text) : make('bdi', '', text);

/* Returns the member that a word of a sentence names, unless the word can mean several things. */
function findMentioned(word) {
  if (members.has(word)) return members.get(word);
  const isIn = (list) => list.some(({name}) => name === word), named = membersByName.get(word);
  if (!named || /^\d+$/.test(word) || isIn(services) || isIn(elections) || isIn(jobs)) return null;
  const candidates = named.length > 1 ? named.filter(({status}) => status !== 'left') : named;
  return candidates.length === 1 ? candidates[0] : null;
}

/* Returns the words and what is between them. A name with a space counts as one word, and the longest name wins. */
function splitWords(text) {
  const split = (part) => part.split(/([.:]?(?:[\s,;()]+|$))/).filter(Boolean);
  const names = spacedNames.filter((name) => text.includes(name)).map((name) => name.replace(/[^\w\s]/g, '\\$&'));
  if (names.length === 0) return split(text);
  return text.split(new RegExp(`(?<=^|[\\s(])(${names.join('|')})(?=[.:]?(?:[\\s,;()]|$))`))
    .flatMap((part, index) => index % 2 === 1 ? [part] : split(part));
}

/* Findings and log lines are plain sentences, in which this finds the names. */
function linkMentions(text, isAboutServices = false) {
  return splitWords(text).map((word) => {
    const member = findMentioned(word), isAmbiguous = membersByName.has(word) || /^\d+$/.test(word);
    if (member) return makeLink(memberHref(member), word);
    return isAboutServices && !isAmbiguous && isService(word) ? serviceLink(word) : word;
  });
}

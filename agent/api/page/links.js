/* Links to the views of members and services. */

/* The value is encoded, so a name cannot add a parameter. A colon is harmless, and keeps an address readable. */
const fragment = (key, value) => `#${key}=${encodeURIComponent(value).replaceAll('%3A', ':')}`;

function makeLink(href, text) {
  const anchor = make('a', '', make('bdi', '', text));
  anchor.href = href;
  return anchor;
}

/* A link has the member's address, because a name can be missing or duplicate. */
const memberHref = ({address}) => fragment('member', address);
const memberLink = (member) => makeLink(memberHref(member), nameOf(member));
const memberLinkAt = (address) => memberLink(members.get(address) || {address});
const serviceHref = (name) => fragment('service', name.toLowerCase());
const serviceLink = (name, text = name) => makeLink(serviceHref(name), text);

/* Returns the link for a word of a sentence, unless the word can mean several things. */
function findHref(word, isAboutServices) {
  if (members.has(word)) return memberHref(members.get(word));
  const isIn = (list) => list.some(({name}) => name === word), named = membersByName.get(word);
  if (/^\d+$/.test(word)) return null;
  if (!named) return isAboutServices && isIn(services) ? serviceHref(word) : null;
  if (isIn(services) || isIn(elections) || isIn(jobs)) return null;
  const candidates = named.length > 1 ? named.filter(({status}) => status !== 'left') : named;
  return candidates.length === 1 ? memberHref(candidates[0]) : null;
}

/* Findings and log lines are plain sentences, in which this finds the names. A name with a space counts as one word. */
function linkMentions(text, isAboutServices = false) {
  const toWords = (part) => part.split(/([.:]?(?:[\s,;()]+|$))/);
  const spaced = spacedNames.find((name) => text.includes(name));
  const words = !spaced ? toWords(text) : text.split(spaced).flatMap((part) => [spaced, ...toWords(part)]).slice(1);
  return words.filter(Boolean).map((word) => {
    const href = findHref(word, isAboutServices);
    return href ? makeLink(href, word) : word;
  });
}

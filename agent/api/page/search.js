/* The search for members, services, elections and jobs. Each has *words*, in lower case, which the terms must match. */

const INSTANCE_STATES = ['failing', 'draining', 'lost', 'warning', 'starting'];
const IP_ADDRESS = /^(\d+\.\d+\.\d+\.\d+(:\d+)?|\[?[\da-f:]*(::|(:[\da-f]+){6}:)[\da-f:]*[\da-f](]:\d+)?)$/;

const toWords = (words) => words.filter(Boolean).map((word) => word.toLowerCase());

function indexMember(member) {
  const instances = labelInstances(member).map(({name, id, instance_id: keptId, endpoint, address, state, tags = []}) =>
    toWords([`service=${name}`, id, keptId, endpoint, address, ...state.split(', '),
      ...tags.map((tag) => `tag=${tag}`)]));
  const version = versionOf(member);
  const own = [member.name, member.address, `state=${member.status}`, ...member.pairs, version,
    version && `version=${version}`, inMaintenance(member) && 'maintenance', member.program && 'program',
    (isProblem(member) || member.problem) && 'problem', ...memberNotes(member), ...credentialLabels(member)];
  return {item: member, instances, words: [...toWords(own), ...instances.flat()]};
}

const indexItem = (kind, item, states) =>
  ({item, words: toWords([item.name, `${kind}=${item.name}`, isProblem(item) && 'problem', ...states])});

/* The agent counts a drained instance only as draining, also if it fails. */
function indexServices() {
  const failing = new Set([...members.values()].filter(isLive).flatMap((member) => member.services)
    .filter(failsWhileDrained).map(({name}) => name.toLowerCase()));
  return [...services.values()].map((service) => indexItem('service', service, [`state=${service.state}`,
    failing.has(service.name) && 'failing', ...INSTANCE_STATES.filter((state) => service[state] > 0)]));
}

/* A name or a tag can contain spaces, so the longest run of words that is known is one term. Quotes force that. */
function splitTerms(text, known) {
  const parts = [...text.matchAll(/(?:"[^"]*"?|[^\s"])+/g)].map(([part]) => part.replaceAll('"', '')), terms = [];
  for (let start = 0, end; start < parts.length; start = end) {
    end = parts.length;
    while (end > start + 1 && !known.has(parts.slice(start, end).join(' '))) end--;
    terms.push(parts.slice(start, end).join(' '));
  }
  return terms;
}

/* Returns a test for words. An exact match hides the partial ones, so web-1 does not match web-10. An address and a
 * pair such as zone=a only match as a whole, also if nothing has them. */
function makeWordTest(term, entries) {
  if (IP_ADDRESS.test(term)) {
    const digit = term.includes('.') ? '\\d.' : '\\da-f:';
    const pattern = new RegExp(`(?<![${digit}])${escapePattern(term)}(?![${digit}])`);
    return (word) => pattern.test(word);
  }
  if (entries.some(({words}) => words.includes(term))) return (word) => word === term;
  if (term.endsWith('=')) return (word) => word.startsWith(term);
  if (term.includes('=')) return (word) => word === term;
  /* "vice" must not match each word that begins with "service=". */
  return (word) => word.replace(/^(service|election|job|state|version)=/, '').includes(term);
}

/* A service, a tag and a state must meet in one instance, so `service=web failing` means that web fails. Several terms
 * of one kind each need an instance. */
function meetInInstances(instances, conditions) {
  const kinds = groupBy(conditions.filter(({kind}) => kind), ({kind}) => kind).map(([, ofKind]) => ofKind);
  const meet = (candidates, [ofKind, ...rest]) => !ofKind ? candidates.length > 0 :
    ofKind.every(({inInstance}) => meet(candidates.filter((words) => words.some(inInstance)), rest));
  return kinds.length < 2 || meet(instances, kinds);
}

function toCondition(term, entries) {
  if (term.startsWith('no:')) {
    const hasTag = (pair) => pair.toLowerCase().startsWith(`${term.slice(3)}=`);
    return {holds: ({item}) => Boolean(item.pairs) && !item.pairs.some(hasTag)};
  }
  const test = makeWordTest(term, entries), holds = ({words}) => words.some(test);
  const isService = services.has(term) && !membersByName.has(term);
  if (isService) return {holds, kind: 'service', inInstance: (word) => word === `service=${term}`};
  return {holds, kind: INSTANCE_STATES.includes(term) ? 'state' : /^(service|tag)=/.exec(term)?.[1], inInstance: test};
}

function searchEntries(entries, terms) {
  const conditions = terms.map((term) => toCondition(term, entries));
  const matches = (entry) => conditions.every(({holds}) => holds(entry)) &&
    (!entry.instances || meetInInstances(entry.instances, conditions));
  return entries.filter(matches).map(({item}) => item);
}

const buildIndex = memoize(() => {
  const index = {
    members: [...members.values(), ...formerMembers].map(indexMember),
    services: indexServices(),
    elections: elections.map((election) => indexItem('election', election, [])),
    jobs: jobs.map((job) => indexItem('job', job, describeJobState(job).split(', '))),
  };
  const words = Object.values(index).flat().flatMap((entry) => entry.words.filter((word) => word.includes(' ')));
  /* The tag "team=card payments" is also found as "card payments". */
  return {index, spaced: new Set(words.flatMap((word) => [word, word.slice(word.indexOf('=') + 1)]))};
});

const search = memoize((text, {index, spaced}) => {
  const terms = splitTerms(text.toLowerCase(), spaced);
  return Object.fromEntries(Object.entries(index).map(([kind, entries]) => [kind, searchEntries(entries, terms)]));
});

const mayFindLeft = () => !/^(state=(alive|suspect|failed))?$/.test(route.search?.trim() ?? '');

/* Former members are found for their lost instances, and are not among the members that the page counts. */
function describeMatches(found) {
  const formerCount = found.members.filter(isFormer).length, listedCount = found.members.length - formerCount;
  const others = [[formerCount, 'former member'], [found.services.length, 'service'],
    [found.elections.length, 'election'], [found.jobs.length, 'job']].filter(([number]) => number > 0);
  const isListed = listedCount > 0 || others.length === 0, total = members.size + unlistedLeftCount;
  return [...isListed ? [`${formatNumber(listedCount)} of ${count(total, 'member')}`] : [],
    ...others.map(([number, noun]) => count(number, noun))].join(', ');
}

function describeSearchView() {
  if (!isLoaded()) return [makeTitle('Search'), makeLoading()];
  const found = search(route.search, buildIndex(members, versions.size));
  const card = (kind, title, makeList) =>
    found[kind].length > 0 && makeCard(`found-${kind}`, title, null, makeList(found[kind]));
  const isEmpty = Object.values(found).every(({length}) => length === 0);
  const hint = 'Nothing matches all terms. Try a name, an address, a version, `zone=a` or `service=web failing`.';
  return [makeTitle('Search', make('span', {id: 'found', role: 'status'}, describeMatches(found))),
    card('services', 'Services', makeServiceTable), card('elections', 'Elections', makeElectionTable),
    card('jobs', 'Jobs', makeJobTable), card('members', 'Members', makeMemberTable),
    isEmpty && make('p', 'card quiet', formatAdvice(hint), versions.size === 0 && ' No version is known yet.')];
}

/* The search, which is the only filter of the member table: clicking a count or a group fills in the search box. */

const searchWords = new WeakMap();    /* by member; only a search needs them */

function wordsOf(member) {
  if (!searchWords.has(member)) {
    const instances = [...member.services, ...member.lost];
    const words = [member.name, member.address, `state=${member.status}`, ...member.pairs,
      ...labelInstances(member).flatMap(({id, endpoint, state}) => [id, endpoint, state]),
      ...instances.flatMap(({address, instance_id: keptId}) => [address, keptId]),
      inMaintenance(member) && 'maintenance', member.problem && 'problem',
      ...instances.flatMap(({name, tags = []}) => [`service=${name}`, ...tags.map((tag) => `tag=${tag}`)]),
      ...memberNotes(member), ...credentialLabels(member)];
    searchWords.set(member, words.filter(Boolean).map((word) => word.toLowerCase()));
  }
  return searchWords.get(member);
}

const withWord = (all, text) => all.filter((member) => wordsOf(member).includes(text));

/* Exact matches win, so zone=a does not match zone=ab. Without an exact match, search for substrings. */
function matchTerm(all, term) {
  if (term.startsWith('no:')) {
    return all.filter(({pairs}) => !pairs.some((pair) => pair.toLowerCase().startsWith(`${term.slice(3)}=`)));
  }
  const exact = withWord(all, term);
  return exact.length > 0 ? exact : all.filter((member) => wordsOf(member).some((word) => word.includes(term)));
}

/* A member must match all terms. The whole text is tried first, because a name or a tag can contain a space. */
function searchMembers(all) {
  const text = ui.search.trim().toLowerCase();
  if (!text) return all;
  const searched = [...all, ...formerMembers], exact = withWord(searched, text);
  if (exact.length > 0) return exact;
  const matches = text.split(/\s+/).map((term) => new Set(matchTerm(searched, term)));
  return searched.filter((member) => matches.every((matching) => matching.has(member)));
}

const mayFindLeft = () => !/^(state=(alive|suspect|failed))?$/.test(ui.search.trim());

function setSearch(text) {
  ui.search = text;
  if ($('search').value !== text) $('search').value = text;
  ui.rows = PAGE_ROWS;
  if (unlistedLeftCount > 0 && mayFindLeft()) refreshSoon();
  draw();
  /* On a phone, the table is far below the group or count that was tapped. */
  if ($('search').getBoundingClientRect().bottom > innerHeight - 150) $('search').scrollIntoView();
  storeSearch();
}

/* The instances in the view of a member or a service, each in full. */

function drawInstances(instances, kind) {
  const rest = instances.length - ui.instances;
  const makeInstance = () => make('li', '', make('p'), make('div', '', make('p'), make('p', 'advice'), make('p')));
  reconcile($('instances'), instances.slice(0, ui.instances), instanceKey, makeInstance,
    (item, instance) => drawInstance(item, instance, kind));
  drawMoreButton($('more-instances'), rest);
}

function drawInstance(item, instance, kind) {
  const {state} = conditions[instance.condition], [what, why] = explainCondition(instance);
  const [result, advice, facts] = item.lastChild.children;
  setClass(item, `is-${state}`);
  setClass(item.firstChild, `title state ${state}`);
  setContent(item.firstChild, [kind === 'member' ? serviceLink(instance.name) : memberLink(instance.member)]);
  setContent(result, [make('b', '', what), ...why ? [': ', make('bdi', '', why)] : [], ...describeRemarks(instance)]);
  setContent(advice, formatAdvice(adviseOnInstance(instance)));
  setContent(facts, describeIdentity(instance));
}

function describeRemarks(instance) {
  const {condition, since, warning, in_dns: isInDns} = instance;
  const failsUnnoticed = condition === 'draining' && instance.health === 'failing';
  const warningReason = isWarned(instance) && reasonOf(instance);
  return [...condition === 'lost' ? [`, ${ago(localTime(since))}`] : [],
    ...failsUnnoticed ? [', and failing: ', make('bdi', '', reasonOf(instance) || 'no reason yet')] : [],
    ...isInDns === false ? [', not in DNS'] : [], ...warning ? [', but a check warns'] : [],
    ...warningReason ? [': ', make('bdi', '', warningReason)] : []];
}

function adviseOnInstance(instance) {
  if (isInUse(instance) && instance.warning) return 'The instance stays in use until the check fails.';
  const lacksReason = instance.condition === 'failing' && !reasonOf(instance);
  return lacksReason ? 'The member has given no reason yet. `selkie services` there has the reason.' : '';
}

/* The ID is in the instance's record, which can go with the instance or its member. `id` then only has the port, but
 * the loss may have kept the ID. */
function findId({id, instance_id: keptId, endpoint, member, condition}) {
  if (condition === 'lost') return keptId;
  return endpoint || isLive(member) ? id : member.lost.find((loss) => loss.id === id)?.instance_id;
}

function describeIdentity(instance) {
  const {address, tags = []} = instance, id = findId(instance);
  const fact = (label, ...value) => make('span', 'fact', make('span', 'quiet', `${label} `), ...value);
  return [...id ? [fact('ID', make('bdi', '', id))] : [],
    ...address ? [' ', fact('address', make('bdi', '', address))] : [],
    ...tags.length > 0 ? [' ', fact('tags', ...formatTags(tags))] : []];
}

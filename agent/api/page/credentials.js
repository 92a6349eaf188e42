/* Credentials: revoked members, refused peers, and members that still trust the shared key. */

const REFUSALS_SHOWN_MS = 15 * 60000;    /* as in the alert */
const refusals = {count: 0, seenAt: 0};

/* A member without a certificate has only the key. The cluster has credentials if this agent has one. */
const trustsKey = (member) => Boolean(agent.credential) && member.status !== 'left' && member.trusts_key !== false;

function credentialLabels(member) {
  if (member.revoked) return ['revoked'];
  return trustsKey(member) ? ['trusts the key'] : [];
}

/* The agent reports only a total, so earlier refusals count as new when the page opens. */
function recordRefusals({credential}) {
  const total = credential ? credential.peers_refused : 0;
  if (total > refusals.count) refusals.seenAt = Date.now();
  refusals.count = total;
}

function diagnoseOwnRevocation() {
  return {brief: 'revoked', ...diagnosis('failed', 'revoked', 'The credential of this agent is revoked: ',
    'it is out of the cluster until it gets a new credential.')};
}

function diagnoseCredentials() {
  if (!agent.credential) return [];
  const hasRefused = refusals.count > 0 && Date.now() - refusals.seenAt < REFUSALS_SHOWN_MS;
  return [
    !agent.credential.revocations_stored &&
      diagnosis('suspect', 'revocations file', 'This agent cannot write its revocations: see its log.'),
    hasRefused && diagnosis('suspect', 'refused', `This agent has refused ${count(refusals.count, 'handshake')} `,
      'since its start, for a revoked or invalid credential: see its log.')];
}

function diagnoseSharedKey(present) {
  const subset = present.filter(trustsKey);
  if (subset.length === 0) return null;
  return diagnosis('suspect', `key ${subset.length}`, ...capitalize(describeMembers(subset)),
    subset.length === 1 ? ' still trusts' : ' still trust', ' the shared key, which has all rights.');
}

function diagnoseRevokedMembers() {
  const subset = [...members.values()].filter(({revoked}) => revoked);
  if (subset.length === 0) return null;
  return diagnosis('left', `revoked ${namesOf(subset)}`, ...formatList(subset.map(nameElement)),
    subset.length === 1 ? ' is' : ' are', ' revoked.');
}

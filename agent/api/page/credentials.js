/* Credentials: revoked members, and members that still trust the shared key. */

/* A member without a certificate has only the key. The cluster has credentials if this agent has one. */
const trustsKey = (member) => Boolean(agent.credential) && member.trusts_key !== false &&
  member.status !== 'left' && member.status !== 'forgotten';

function credentialLabels(member) {
  if (member.revoked) return ['revoked'];
  return trustsKey(member) ? ['trusts the key'] : [];
}

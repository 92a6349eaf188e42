/* The view of one service. */

function drawServiceView() {
  const service = services.find(({name}) => name === route.service);
  $('facts-section').hidden = $('history-section').hidden = true;
  drawDetail(service ? describeServiceSubject(service) : describeUnknown('service', route.service, refreshedAt > 0));
}

function describeServiceSubject(service) {
  const {name, state, inUse, problems, otherRoles} = service, instances = [...problems, ...inUse, ...otherRoles];
  const others = countConditions([...problems, ...otherRoles]);
  const sentence = [`${inUse.length} of ${count(instances.length, 'instance')} in use${others && `; ${others}`}.`];
  return {kind: 'service', name, state, sentence, instances};
}

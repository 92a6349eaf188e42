/* The frame that the views of a member and of a service share: a banner with the problems, and the instances. */

/* `subject` has a `kind`, a `name`, the `state` of its mark, a `sentence`, `problems` and `instances`. */
function drawDetail(subject) {
  const {kind, name, state, sentence, problems = [], instances} = subject;
  const outage = lostAt && refreshedAt ? [...diagnoseConnection().sentence, ' Last known: '] : null;
  $('back').href = overviewHref();
  setClass($('detail'), kind);
  setClass($('subject-banner'), `banner state ${outage ? 'left' : state}`);
  setContent($('subject'), [make('span', 'kind', `${kind} `), make('bdi', '', name)]);
  setContent($('subject-state'), [...outage || [], ...sentence]);
  drawDiagnoses($('subject-problems'), problems);
  $('instances-section').hidden = !instances;
  if (instances) drawInstances(instances, kind);
}

/* Says nothing about the subject before the agent has answered. */
function describeUnknown(kind, name, isCertain) {
  const sentence = isCertain ? `This agent does not know the ${kind}.` : 'Waiting for the agent.';
  return {kind, name, state: 'left', sentence: [sentence]};
}

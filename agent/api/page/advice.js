/* The next step after a finding. */

const TEST_PATHS = {text: 'If that lasts, test the paths between the members.', view: 'network'};
const READ_LOG = {text: 'Remove the cause that the warnings of this agent\'s log give.', view: 'events'};

/* The agent's advice is for a terminal, and often names a command that lists facts. Here a view has these facts. */
const pageAdvice = {
  'agent-starting': {},
  'instances-starting': {view: 'services'},
  'service-down': {text: () => adviseOnDown([...services.values()].filter(({mark}) => mark === 'failed')),
    view: 'services'},
  'instances-lost': {text: 'Replace the loss, or accept it with the command in the view of the service.',
    view: 'services'},
  'instances-failing': {text: 'Repair the servers, or correct their health checks.', view: 'services'},
  draining: {text: 'The view of the service has the command that ends a drain.', view: 'services'},
  'no-leader': {text: 'Start or repair the voters.', view: 'elections'},
  'job-failed': {text: 'Read the output on the machine of the run. This ends with the next successful run.',
    view: 'jobs'},
  'job-overdue': {text: 'Check the crontab and the clock of the job\'s owner.', view: 'jobs'},
  'job-not-allowed': {text: 'Add the right to the credentials of the job\'s machines, or forget the job.',
    view: 'jobs'},
  'job-refused': {text: 'Add that right to this member\'s credential, or remove the job from its crontab.'},
  'store-not-synced': {text: 'Start or reconnect a member that has the store.', view: 'store'},
  'duplicate-names': {text: 'Set another `name` on one of the machines, and restart its agent.'},
  'member-revoked': {text: 'Stop that machine, or give it a new credential.'},
  'events-slow': {text: 'Check the RTTs, and the load on the machines.', view: 'members'},
  'handlers-fail': {text: 'Repair the handler. Its output may be secret, so only `journalctl -u selkie -p warning` ' +
    'on this agent\'s machine has it.'},
  'checks-flap': READ_LOG, 'leader-fails': READ_LOG,
  'errors-logged': {view: 'events'},
  'store-link': {text: 'Test whether full-size packets are lost.', view: 'network'},
  'indirect-probes': TEST_PATHS, 'catalog-incomplete': TEST_PATHS, 'member-suspect': TEST_PATHS,
  'missing-acks': TEST_PATHS,
};

/* For services without a passing instance. */
function adviseOnDown(subset) {
  const has = (...fields) => subset.some((service) => fields.some((field) => service[field] > 0));
  return [has('lost', 'failing', 'in_other_role') && 'Repair an instance, or start a new one.',
    has('draining') && 'End a drain, unless it is intended.',
    has('starting') && 'A starting instance is used once its checks pass.'].filter(Boolean).join(' ');
}

/* Advice can end with a page of the manual. That is a file on the agent's machine, which a browser cannot open. */
function withoutPath(advice) {
  const [, before, page] = /^(.*?) ?See .*\/docs\/(\S+)$/.exec(advice) ?? [null, advice];
  return before || `The manual has the steps in \`${page}\`.`;
}

function adviseOnFinding({kind, advice}) {
  if (!Object.hasOwn(pageAdvice, kind)) return advice && formatAdvice(withoutPath(advice));
  const {text = '', view} = pageAdvice[kind], isElsewhere = view && currentView().tab !== view && viewName() !== view;
  return [formatAdvice(typeof text === 'function' ? text() : text),
    isElsewhere && [' ', makeLink({view}, `Open ${VIEWS[view].title}`)]];
}

/* Advice has commands and settings between backticks. Only advice is formatted, because it is constant. The text of a
 * finding has names from the network, which must not look like a command to run. A command with a placeholder, such as
 * NAME, is not one to copy. */
function formatAdvice(advice) {
  if (typeof advice !== 'string') return advice;
  const isComplete = (code) => /^(selkie|journalctl|sudo) /.test(code) && !/ [A-Z]{2}/.test(code);
  const formatCode = (code) => isComplete(code) ? makeCommand(code) : make('code', '', code);
  return advice.split(/`([^`]+)`/).map((part, index) => index % 2 === 1 ? formatCode(part) : part);
}

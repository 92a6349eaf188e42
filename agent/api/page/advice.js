/* The next step after a finding. */

const TEST_PATHS = {text: 'If that lasts, test the paths between the members.', view: 'network'};
const READ_LOG = {text: 'Remove the cause that the warnings of this agent\'s log give.', view: 'events'};

/* The agent's advice is for a terminal, and often names a command that lists facts. Here a view has these facts. */
const pageAdvice = {
  'agent-starting': {},
  'instances-starting': {view: 'services'},
  'service-down': {text: 'Repair an instance, or start a new one.', view: 'services'},
  'instances-lost': {text: 'Replace the loss, or accept it with `selkie deregister --lost NAME`.',
    view: 'services'},
  'instances-failing': {text: 'Repair the servers, or correct their health checks.', view: 'services'},
  draining: {text: 'To end that, run `selkie undrain NAME` there.'},
  'no-leader': {text: 'Start or repair the voters.', view: 'elections'},
  'job-failed': {text: 'Read the output on the machine of the run. This ends with the next successful run.',
    view: 'jobs'},
  'job-overdue': {text: 'Check the crontab and the clock of the job\'s owner.', view: 'jobs'},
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

/* Advice can end with a page of the manual. That is a file on the agent's machine, which a browser cannot open. */
function withoutPath(advice) {
  const [, before, page] = /^(.*?) ?See .*\/docs\/(\S+)$/.exec(advice) ?? [null, advice];
  return before || `The manual has the steps in \`${page}\`.`;
}

function adviseOnFinding({kind, advice}) {
  if (!Object.hasOwn(pageAdvice, kind)) return advice && formatAdvice(withoutPath(advice));
  const {text = '', view} = pageAdvice[kind], isElsewhere = view && currentView().tab !== view && viewName() !== view;
  return [formatAdvice(text), isElsewhere && [' ', makeLink({view}, `Open ${VIEWS[view].title}`)]];
}

/* Advice has commands and settings between backticks. Only advice is formatted, because it is constant. The text of a
 * finding has names from the network, which must not look like a command to run. */
function formatAdvice(advice) {
  const formatCode = (code) => /^(selkie|journalctl|sudo) /.test(code) ? makeCommand(code) : make('code', '', code);
  return advice.split(/`([^`]+)`/).map((part, index) => index % 2 === 1 ? formatCode(part) : part);
}

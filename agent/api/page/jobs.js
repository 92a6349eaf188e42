/* The list of the jobs of `selkie run`, and the view of one. */

const SIGNALS = {1: 'SIGHUP', 2: 'SIGINT', 6: 'SIGABRT', 9: 'SIGKILL, as when memory runs out', 11: 'SIGSEGV',
  15: 'SIGTERM'};
const EXIT_STATUSES = {126: 'the command could not be executed', 127: 'the command was not found'};

/* The same problems as in the findings. The record of an unrecorded job says nothing about its latest runs. */
function markOfJob({state, failing, missed, overdue, allowed, left_behind: isLeftBehind}) {
  if (isLeftBehind) return 'left';
  if (failing && state !== 'unrecorded') return 'failed';
  if (missed || overdue || !allowed) return 'warning';
  return state === 'running' || state === 'succeeded' ? 'alive' : 'left';
}

const toJob = (listed) => ({...listed, mark: markOfJob(listed)});
const runnerOf = ({member: name, address}) => ({name, address});
const describeStart = (run) => [ago(localTime(run.started)), ' on ', memberLink(runnerOf(run))];

const describeJobState = (job) => [job.missed ? 'missed' : job.state, job.overdue && 'overdue',
  !job.allowed && 'no member may run it', job.left_behind && 'left behind'].filter(Boolean).join(', ');

function explainResult({state, signal, exit_status: status}) {
  if (state === 'running') return 'It has no result yet.';
  if (state === 'lost') return 'Its machine, its agent or its wrapper died before it had a result.';
  if (signal) return `It was killed by signal ${signal}${SIGNALS[signal] ? ` (${SIGNALS[signal]})` : ''}.`;
  if (status === 0) return state === 'succeeded' ? 'It exited with status 0.' : 'It did not complete.';
  return `It exited with status ${status}: ${EXIT_STATUSES[status] ?? 'the command reported an error'}.`;
}

const jobColumns = [
  {title: 'Job', cell: ({name}) => jobLink(name)},
  {title: 'State', cell: (job) => makeState(job.mark, describeJobState(job))},
  {title: 'Last run', cell: ({last}) => last && [describeStart(last), last.state !== 'succeeded' &&
    makeNote(explainResult(last))]},
  {title: 'Last success', cell: ({last_success: success}) => success ? ago(localTime(success.started)) : 'never'},
  {title: 'Expected', cell: ({interval_s: interval}) => interval && `every ${duration(interval)}`},
];

const makeJobTable = (subset) => makeTable('jobs', jobColumns, subset, ({name}) => name);

function describeJobsView() {
  const none = agent.kv ? 'No job has run yet. In a crontab, `selkie run --one backup -- COMMAND` runs one.' :
    'This agent has no store, so it has no records of jobs.';
  const list = jobs.length > 0 ? makeJobTable(jobs) : make('p', 'quiet', formatAdvice(none));
  return [makeTitle('Jobs', isLoaded() && count(jobs.length, 'job')), describeFindingsOf('jobs'),
    make('section', {key: 'list', class: 'card'}, isLoaded() ? list : makeLoading())];
}

/* A revoked agent refuses to name an owner. */
const loadJob = () => get(`v1/owners?job=true&key=${encodeURIComponent(route.job)}`)
  .catch((error) => error.status ? {owners: []} : Promise.reject(error));

/* The record has neither the filter of a job's calls nor the raw bytes of its name, and both select the owner. */
function describeOwner({name, last}) {
  if (!last) return 'unknown until its first run';
  if (last.has_filter || name.includes('\\')) {
    return ['it depends on the calls, and was ', memberLink(runnerOf(last)), ' at the last run'];
  }
  return loaded.owners.length > 0 ? memberLink(loaded.owners[0]) : 'none';
}

function diagnoseJob(job) {
  const {name, last, refusal} = job, problems = [];
  const add = (mark, key, sentence, advice) => problems.push({mark, key, sentence, advice});
  const forget = ['If the job is retired, run ', makeCommandFor('selkie jobs forget', name), '.'];
  if (job.left_behind) {
    add('left', 'left', 'It last ran on a forgotten member, and is no longer reported.', forget);
    return problems;
  }
  if (job.mark === 'failed') {
    const hasEnded = last && last.state !== 'running';
    add('failed', 'failed', hasEnded ? ['Its last run failed. ', explainResult(last)] : 'Its previous run failed.',
      [hasEnded && ['Read the output on ', memberLink(runnerOf(last)), '. '], 'A successful run ends this.']);
  }
  if (job.missed) {
    add('warning', 'missed', ['Machines call it, but it does not run', refusal && [': ', isolate(refusal)], '.'],
      refusal ? 'Remove that cause.' : 'Read the output of its calls on the machines that have it in their crontab.');
  }
  if (job.overdue) {
    add('warning', 'overdue', `It has not succeeded as expected, every ${duration(job.interval_s)}.`,
      ['Check the crontab and the clock of its owner. ', forget]);
  }
  if (!job.allowed) {
    add('warning', 'right', 'No live member has the right to run it.', ['Add the right to a credential. ', forget]);
  }
  if (job.state === 'unrecorded') add('left', 'unrecorded', 'Its owner has no store, so its runs are not recorded.');
  return problems;
}

/* The record has the runs in progress, the last run and the last success. */
function describeRuns({running, last, last_success: success}) {
  const runs = [...new Map([success, last, ...running].filter(Boolean).map((run) => [run.id, run])).values()]
    .sort((a, b) => compare(b.started, a.started));
  const marks = {succeeded: 'alive', running: 'left'};
  const describeOutcome = (run) => [makeState(marks[run.state] ?? 'failed', run.state), makeNote(explainResult(run))];
  const describeRunner = (run) => [memberLink(runnerOf(run)), run.stand_in && makeNote('it stood in for the owner')];
  const note = 'selkie keeps no output. It goes to whatever has called the job, such as cron\'s mail or the journal.';
  const columns = [
    {title: 'Started', cell: ({started}) => [timeText(localTime(started)), makeNote(ago(localTime(started)))]},
    {title: 'Result', cell: describeOutcome},
    {title: 'Took', cell: ({duration_s: seconds}) => seconds !== null &&
      (seconds < 10 ? shortTime(seconds) : duration(Math.round(seconds)))},
    {title: 'Output on', cell: describeRunner},
  ];
  return runs.length > 0 && makeCard('runs', 'Last runs', null,
    makeTable('run-list', columns, runs, ({id}) => id), make('p', 'quiet', note));
}

function describeJobView() {
  const name = route.job, job = isLoaded() && jobs.find((each) => each.name === name);
  if (!job) return describeUnknown('job', name);
  const sentence = [capitalize([describeJobState(job)]), job.last && ['; last started ', describeStart(job.last)], '.'];
  const expected = job.interval_s &&
    [`every ${duration(job.interval_s)}`, makeNote('It counts as overdue 10 minutes after this interval.')];
  const facts = [['Owner', describeOwner(job)], ['Expected', expected],
    ['First seen', ago(localTime(job.first_seen))]];
  return [makeSubjectBanner({kind: 'job', name, mark: job.mark, sentence, problems: diagnoseJob(job)}),
    describeRuns(job), makeCard('details', 'Details', null, makeFacts(facts))];
}

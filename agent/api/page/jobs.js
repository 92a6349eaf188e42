/* The jobs of `selkie run`, each with its last run. Those with problems come first. */

const jobPoll = {startedAt: 0, isPending: false};
let jobs = [];
let omittedJobCount = 0;

/* The same problems as in the summary. The record of an unrecorded job says nothing about its latest runs. */
function jobState({state, failing, missed, overdue, allowed}) {
  if (failing && state !== 'unrecorded') return 'failed';
  if (missed || overdue || !allowed) return 'warning';
  return state === 'running' || state === 'succeeded' ? 'alive' : 'left';
}

/* No event announces a run. An agent without a store has no job records. */
async function pollJobs() {
  if (!agent.kv) jobs = [];
  if (!agent.kv || jobPoll.isPending || Date.now() - jobPoll.startedAt < REFRESH_MS) return;
  Object.assign(jobPoll, {startedAt: Date.now(), isPending: true});
  const answer = await poll(`v1/jobs?brief=${!ui.allJobs}`);
  if (answer) {
    jobs = answer.jobs;
    omittedJobCount = answer.omitted || 0;
  }
  jobPoll.isPending = false;
  drawSoon();
}

function drawJobs() {
  const sorted = jobs.filter((job) => !job.left_behind)
    .sort((a, b) => stateOrder[jobState(a)] - stateOrder[jobState(b)]);
  $('jobs-section').hidden = sorted.length === 0;
  reconcile($('jobs'), sorted, ({name}) => name, makeJob, drawJob);
  drawMoreButton($('more-jobs'), omittedJobCount);
}

function makeJob({name}) {
  return make('li', '', make('p', '', make('bdi', '', name)), make('p'));
}

/* " · started on db-1 3 min ago · exit status 2" */
function describeRun({member, address, started, signal, exit_status: exitStatus}) {
  const result = signal ? ` · signal ${signal}` : exitStatus ? ` · exit status ${exitStatus}` : '';
  return [' · started on ', memberLink({name: member, address}), ` ${ago(localTime(started))}${result}`];
}

function drawJob(item, job) {
  const {last, last_success: success, interval_s: interval} = job, state = jobState(job);
  const words = [job.missed ? 'missed' : job.state, ...job.overdue ? ['overdue'] : [],
    ...job.allowed ? [] : ['no member may run it']];
  const details = last ? describeRun(last) : [];
  if (success && job.state !== 'succeeded') details.push(` · last success ${ago(localTime(success.started))}`);
  if (interval) details.push(` · expected every ${duration(interval)}`);
  setClass(item, `is-${state}`);
  setClass(item.firstChild, `title state ${state}`);
  setContent(item.lastChild, [make('b', '', words.join(', ')), make('span', 'quiet', ...details)]);
}

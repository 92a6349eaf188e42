/* Periodic work that events can bring forward. */

/* Runs `action` again `interval()` milliseconds after it has finished. Returns a function that asks for a run within a
 * delay. Runs never overlap, so an old response cannot replace a newer one, and no request postpones a run. */
function repeat(action, interval) {
  let timer = null;
  let due = Infinity;
  let requested = null;    /* during a run: the delays that count from its end */
  const schedule = (delay) => {
    if (requested) {
      requested.add(delay);
    } else if (performance.now() + delay < due) {
      due = performance.now() + delay;
      clearTimeout(timer);
      timer = setTimeout(run, delay);
    }
  };
  const run = async () => {
    requested = new Set();
    try {
      await action();
    } finally {
      const delay = Math.min(interval(), ...requested);
      requested = null;
      due = Infinity;
      if (!isLoggedOut) schedule(delay);
    }
  };
  return schedule;
}

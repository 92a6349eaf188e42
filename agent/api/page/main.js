/* What people can press, and the clocks. The page begins here. */

function find(text) {
  ui.find = text;
  if ($('find').value !== text) $('find').value = text;
  ui.rows = 50;
  draw();
  /* On a phone the table is far below the dot or count that was chosen. */
  if ($('find').getBoundingClientRect().bottom > innerHeight - 150) $('find').scrollIntoView();
}

/* Screen readers hear the sentence when it is about something new, and has been for a second: not each step of a storm.
 * They do not hear it each second because of "41 s ago". */
function announce() {
  if (ui.topic !== ui.announced && ui.topic === ui.topicBefore) {
    ui.announced = ui.topic;
    setText($('announcement'), $('verdict').textContent);
  }
  ui.topicBefore = ui.topic;
}

function togglePause() {
  ui.paused = !ui.paused;
  $('pause').setAttribute('aria-pressed', ui.paused);
  draw();
}

$('find').oninput = () => find($('find').value);
$('group-by').onchange = () => {
  ui.groupBy = $('group-by').value;
  draw();
};
$('more').onclick = () => {
  ui.rows = Infinity;
  draw();
};
$('older').onclick = () => {
  ui.incidents += 30;
  draw();
};
$('pause').onclick = togglePause;
$('ask').onclick = askAll;

listen({
  event(event) {
    learnEvent(event);
    drawSoon();
  },
  connected(isConnected) {
    if (isConnected && !link.events) refresh();
    noteLink('events', isConnected);
    drawSoon();
  },
});
setInterval(refresh, REFRESH_MS);
askViewsWithin(1000);
setInterval(() => {
  drawSoon();
  announce();
}, 1000);

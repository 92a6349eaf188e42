/* Rendering helpers shared by all parts of the UI. */

const $ = (id) => document.getElementById(id);
const ui = {
  search: '', sort: 1, descending: false, rows: 50, incidents: 7, services: 12, expanded: new Set(), paused: false,
  allJobs: false,
  groupBy: null,    /* the tag that the user chose; '' is none */
};
let drawing = false;

function setClass(element, className) {
  if (element.className !== className) element.className = className;
}

function setContent(element, parts) {
  const text = parts.map((part) => part.textContent === undefined ? part : part.textContent).join('');
  if (element.textContent !== text) element.replaceChildren(...parts);
}

/* Reconciles the children of `parent` with `items`. Elements are reused by key, so the browser repaints only
 * changes. */
function reconcile(parent, items, keyOf, create, update) {
  const old = parent.byKey || new Map(), now = new Map();
  items.forEach((item) => now.set(keyOf(item), old.get(keyOf(item)) || create(item)));
  old.forEach((element, key) => now.has(key) || element.remove());
  let next = parent.firstChild;
  items.forEach((item) => {
    const element = now.get(keyOf(item));
    if (element === next) next = next.nextSibling;
    else parent.insertBefore(element, next);
    update(element, item);
  });
  parent.byKey = now;
}

/* Coalesces bursts of events into at most five renders per second. */
function drawSoon() {
  if (drawing || ui.paused) return;
  drawing = true;
  /* Not requestAnimationFrame: it does not fire in a background tab, whose title must still show failures. */
  setTimeout(() => {
    drawing = false;
    if (!ui.paused) draw();
  }, 200);
}

function draw() {
  const start = performance.now(), all = [...members.values()].sort((a, b) => compare(a.rank, b.rank));
  const present = all.filter((member) => member.status !== 'left'), services = listServices(present);
  pollReasons(services);
  pollJobs();
  drawOverview(all, diagnoseAll(present));
  drawServices(services);
  drawElections();
  drawJobs();
  drawStore();
  drawGroups(all);
  drawTable(all);
  drawEvents();
  drawViews(all);
  drawPropagation();
  performance.measure('selkie: draw', {start});
}

/* Names, tags and payloads are untrusted. They enter the DOM only through make() and setText(): as text, never as
 * markup, and without bidirectional control characters, which could be used to spoof another name. */
const sanitize = (text) => text.replace(/[\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, '\ufffd');

function make(tag, className, ...content) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...content.map((part) => typeof part === 'string' ? sanitize(part) : part));
  return element;
}

/* Skips unchanged text, because writing it would trigger a layout. */
function setText(element, text) {
  const sanitized = sanitize(text);
  if (element.textContent !== sanitized) element.textContent = sanitized;
}

/* Rendering helpers shared by all parts of the UI. */

const $ = (id) => document.getElementById(id);
const PAGE_ROWS = 50;
const ui = {
  search: '', sort: 1, descending: false, rows: PAGE_ROWS, instances: PAGE_ROWS, incidents: 7, services: 12,
  expanded: new Set(), allJobs: false,
  groupBy: null,    /* the tag that the user chose; '' is none */
  pausedAt: null,   /* during a pause, the model and the time stand still */
  pausedEvents: null, isResuming: false,
};
let drawing = false;

function setClass(element, className) {
  if (element.className !== className) element.className = className;
}

/* Compares with the previous call and not with the document, so a text that the user has expanded stays expanded. */
function setContent(element, content) {
  const expand = (part) => part.describeRest ? make('span', '', ...part.describeRest()) : part;
  const parts = element.isExpanded ? content.map(expand) : content;
  element.latestContent = content;
  const signature = parts.map((part) => part.outerHTML ?? part).join('\0');
  if (element.signature === signature) return;
  element.signature = signature;
  element.replaceChildren(...parts.map(sanitizePart));
}

/* Like make(), for content that can have an expander. */
function makeExpandable(tag, className, content) {
  const element = make(tag, className);
  setContent(element, content);
  return element;
}

function drawMoreButton(button, rest) {
  button.hidden = rest <= 0;
  setText(button, `Show ${rest} more`);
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
  if (drawing || ui.pausedAt) return;
  drawing = true;
  /* Not requestAnimationFrame: it does not fire in a background tab, whose title must still show failures. */
  setTimeout(() => {
    drawing = false;
    draw();
  }, 200);
}

function draw() {
  if (isLoggedOut) return;
  const start = performance.now(), all = [...members.values()];
  pollReasons();
  pollJobs();
  if (!ui.pausedAt) markLosses();
  keepFocus(() => {
    $('home').hidden = showsDetail();
    $('detail').hidden = !showsDetail();
    $('sections').hidden = refreshedAt === 0;
    drawOverview(all, diagnoseAll(presentMembers()));
    if (route.member) drawMemberView();
    else if (route.service) drawServiceView();
    else drawSections(all);
  });
  performance.measure('selkie: draw', {start});
}

function drawSections(all) {
  drawServices();
  drawElections();
  drawJobs();
  drawStore();
  drawGroups(all);
  drawTable(all);
  drawEvents();
  drawViews(all);
  drawPropagation();
}

/* Names, tags and payloads are untrusted. They enter the DOM only through make(), setContent() and setText(): as text,
 * never as markup, and without bidirectional control characters, which could be used to spoof another name. */
const sanitize = (text) => text.replace(/[\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, '\ufffd');
const sanitizePart = (part) => typeof part === 'string' ? sanitize(part) : part;

function make(tag, className, ...content) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...content.map(sanitizePart));
  return element;
}

/* Skips unchanged text, because writing it would trigger a layout. */
function setText(element, text) {
  const sanitized = sanitize(text);
  if (element.textContent !== sanitized) element.textContent = sanitized;
}

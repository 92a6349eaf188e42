/* What all parts of the page draw with. */

const $ = (id) => document.getElementById(id);
const ui = {find: '', sort: 1, down: false, rows: 50, incidents: 7, groupBy: null, paused: false};
let drawing = false;

function setClass(element, className) {
  if (element.className !== className) element.className = className;
}

function setContent(element, parts) {
  const text = parts.map((part) => part.textContent === undefined ? part : part.textContent).join('');
  if (element.textContent !== text) element.replaceChildren(...parts);
}

/* Makes `parent` show `items`, one element each. Elements stay with their item: a browser redraws only what changed. */
function sync(parent, items, keyOf, create, update) {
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

/* Hundreds of events can come at once. They cost one drawing, and people do not read more than five a second. */
function drawSoon() {
  if (drawing || ui.paused) return;
  drawing = true;
  /* No animation frame: a tab in the background gets none, and its title should still tell of a failure. */
  setTimeout(() => {
    drawing = false;
    if (!ui.paused) draw();
  }, 200);
}

function draw() {
  const start = performance.now(), all = [...members.values()].sort((a, b) => compare(a.rank, b.rank));
  drawGlance(all);
  drawGroups(all);
  drawTable(all);
  drawEvents();
  drawViews(all);
  drawPropagation();
  performance.measure('selkie: draw', {start});
}

/* Other machines choose names, tags and payloads. They reach the page only through the next two functions, as text and
 * never as markup, and without the characters that turn the direction of what follows: these can fake other names. */
const tame = (text) => text.replace(/[\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, '\ufffd');

function make(tag, className, ...content) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...content.map((part) => typeof part === 'string' ? tame(part) : part));
  return element;
}

/* Writing the same text again would cost a layout. */
function setText(element, text) {
  const tamed = tame(text);
  if (element.textContent !== tamed) element.textContent = tamed;
}

/* Rendering. A view is a function that describes its elements with make(), and patch() brings the document into that
 * state. It changes as little as possible, so that selected text and the keyboard's focus survive an update. */

const $ = (id) => document.getElementById(id);

/* JSON from the network cannot have this key, so it never passes for a description, whatever its shape. */
const TAG = Symbol('tag');

/* `attributes` is a class name or an object, which can also have a `key`, a `style` object and handlers. A child is a
 * text, a description, an array of children, or false, null or undefined for nothing. */
const make = (tag, attributes, ...children) =>
  ({[TAG]: tag, attributes: typeof attributes === 'string' ? {class: attributes || null} : attributes, children});

/* Names, tags and values are untrusted. They enter the document only through patch(): as text, never as markup, and
 * without bidirectional control characters, which could be used to spoof another name. */
const sanitize = (text) => text.replace(/[\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, '\ufffd');

/* Gives each child a key. That is its place among the arguments of make(), unless it has a `key` or an `id`. A link to
 * something else is another element, so that the focus never changes its meaning. */
function listChildren(children, path = '', list = new Map()) {
  children.forEach((child, index) => {
    if (child === false || child === null || child === undefined || child === '') return;
    if (Array.isArray(child)) {
      listChildren(child, `${path}${index}.`, list);
    } else if (!child[TAG]) {
      list.set(`${path}${index}`, String(child));
    } else {
      const {key, id, href = ''} = child.attributes, name = `${child[TAG]} ${key ?? id ?? `${path}${index} ${href}`}`;
      list.set(list.has(name) ? `${path}${index}` : name, child);
    }
  });
  return list;
}

/* Replaces only the part that differs, such as the number in "41 s ago". */
function patchText(node, text) {
  const old = node.data, shorter = Math.min(old.length, text.length);
  let start = 0, end = 0;
  while (start < shorter && old[start] === text[start]) start++;
  while (start + end < shorter && old.at(-1 - end) === text.at(-1 - end)) end++;
  node.replaceData(start, old.length - start - end, text.slice(start, text.length - end));
}

function setAttribute(element, name, value) {
  if (name.startsWith('on')) element[name] = value;
  else if (name === 'style') Object.assign(element.style, value);    /* the policy forbids the attribute */
  else if (value === null || value === undefined) element.removeAttribute(name);
  else element.setAttribute(name, sanitize(String(value)));
}

function patchNode(node, description) {
  const before = node.description;
  if (before === description) return;
  node.description = description;
  if (!description[TAG]) {
    patchText(node, sanitize(description));
    return;
  }
  const {attributes} = description, old = before?.attributes ?? {};
  for (const name in {...old, ...attributes}) {
    const isAttribute = name !== 'key' && name !== 'value';
    if (isAttribute && attributes[name] !== old[name]) setAttribute(node, name, attributes[name]);
  }
  patch(node, ...description.children);
  if ('value' in attributes && node.value !== attributes.value) node.value = attributes.value;
}

/* A node that is moved loses the focus and the selection. */
const isInUse = (node) => node.contains(document.activeElement) || node.contains(getSelection().anchorNode);

function patch(parent, ...children) {
  const wanted = listChildren(children), nodes = parent.nodes ??= new Map();
  for (const [key, node] of nodes) {
    if (wanted.has(key) && wanted.get(key)[TAG] === node.description[TAG]) continue;
    node.remove();
    nodes.delete(key);
  }
  let next = parent.firstChild;
  for (const [key, description] of wanted) {
    if (!nodes.has(key)) nodes.set(key, description[TAG] ? document.createElement(description[TAG]) : new Text());
    const node = nodes.get(key);
    patchNode(node, description);
    /* The nodes that this skips come later in `wanted`, and are moved then. */
    if (node === next || (node.parentNode && isInUse(node))) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/* Returns a function that calls `compute` only if an argument has changed, so a caller also passes the state that
 * `compute` reads by itself. patch() skips a description that it already has. */
function memoize(compute) {
  let latest = null;
  return (...values) => {
    if (!latest || values.some((value, i) => value !== latest.values[i])) latest = {values, result: compute(...values)};
    return latest.result;
  };
}

/* Keeps the keyboard's focus, which a browser drops when the focused element is moved, replaced or hidden. */

const isVisible = (element) => element.isConnected && !element.closest('[hidden]');

function focusInPlace(element) {
  if (element.tabIndex < 0) element.tabIndex = -1;
  element.focus({preventScroll: true});
}

/* Returns the element itself, or the link in `scope` that has replaced it. */
function findSuccessor(element, scope) {
  if (isVisible(element)) return element;
  return [...scope.querySelectorAll('a')].find((anchor) => anchor.href === element.href && isVisible(anchor));
}

/* Runs `change`. The focus then goes to the element's successor, or to what was around the element. */
function keepFocus(change) {
  const focused = document.activeElement, path = [];
  for (let element = focused; element && element !== document.body; element = element.parentElement) path.push(element);
  change();
  if (path.length === 0 || (document.activeElement === focused && isVisible(focused))) return;
  const nearest = path.find(isVisible);
  focusInPlace(findSuccessor(focused, nearest) || nearest);
}

/* `extend` makes the list longer. If the button then disappears, the focus goes to the first new item. */
function onShowMore(button, list, extend) {
  button.onclick = () => {
    const before = list.children.length;
    extend();
    draw();
    if (button.hidden && list.children[before]) focusInPlace(list.children[before]);
  };
}

/* A part for setContent(): a button that gives way to the parts that `describeRest` returns. The rest can change while
 * the label stays, so a click uses the latest content. */
function makeExpander(label, describeRest) {
  const button = Object.assign(make('button', 'more', label), {describeRest});
  button.onclick = () => {
    const parent = button.parentNode, index = [...parent.childNodes].indexOf(button);
    parent.isExpanded = true;
    setContent(parent, parent.latestContent);
    focusInPlace(parent.childNodes[index]);
  };
  return button;
}

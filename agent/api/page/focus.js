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

/* A button that replaces itself with the parts that `describeRest` returns. */
function makeExpander(label, describeRest) {
  const button = make('button', 'more', label);
  button.onclick = () => {
    const rest = make('span', '', ...describeRest());
    button.replaceWith(rest);
    focusInPlace(rest);
  };
  return button;
}

/* Keeps the keyboard's focus, which a browser drops when the focused element is removed. */

function focusInPlace(element) {
  if (element.tabIndex < 0) element.tabIndex = -1;
  element.focus({preventScroll: true});
}

const findLink = (scope, href) => [...scope.querySelectorAll('a')].find((anchor) => anchor.href === href);

/* Runs `change`. If that removes the focused element, the focus goes to the same link nearby, or to what was around
 * the element. */
function keepFocus(change) {
  const focused = document.activeElement, path = [];
  for (let element = focused; element && element !== document.body; element = element.parentElement) path.push(element);
  change();
  if (path.length === 0 || document.activeElement === focused) return;
  const nearest = path.find((element) => element.isConnected), successor = findLink(nearest, focused.href);
  if (successor) successor.focus({preventScroll: true});
  else focusInPlace(nearest);
}

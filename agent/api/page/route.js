/* The fragment of the URL holds what survives a reload and Back: #member=ADDRESS or NAME, #service=NAME or
 * #search=TEXT. A view keeps the search of the overview in its entry of the browser's history. */

const route = {member: null, service: null};
let openedBy = null;    /* the link of the overview that gets the focus back */

const showsDetail = () => Boolean(route.member || route.service);
const overviewHref = () => ui.search ? fragment('search', ui.search) : '#';

function readRoute() {
  const parameters = new URLSearchParams(location.hash.slice(1));
  route.member = parameters.get('member');
  route.service = parameters.get('service')?.toLowerCase();
  ui.search = showsDetail() ? history.state?.search ?? ui.search : parameters.get('search') || '';
  $('search').value = ui.search;
  if (showsDetail()) history.replaceState({search: ui.search}, '');
  ui.instances = PAGE_ROWS;
}

/* The browser restores the scroll position after this handler, so the view must be drawn by then. */
function followRoute() {
  if (isLoggedOut) return;
  if (!showsDetail()) openedBy = document.activeElement;
  readRoute();
  draw();
  if (showsDetail()) {
    scrollTo(0, 0);
    $('subject').focus({preventScroll: true});
  } else if (openedBy) {
    findSuccessor(openedBy, $('home'))?.focus();
  }
}

/* Typing adds no entries to the browser's history. */
function storeSearch() {
  history.replaceState(null, '', overviewHref());
}

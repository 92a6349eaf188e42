/* The fragment of the URL holds all that a reload, Back or a colleague needs to see the same:
 *
 *     #group=TAG                          the overview
 *     #view=members&sort=-rtt             a view of the navigation, or `network`
 *     #search=TEXT                        with `sort`, too
 *     #view=store&prefix=TEXT
 *     #service=NAME, #election=NAME, #job=NAME
 *     #member=NAME                        see links.js */

const SUBJECTS = ['member', 'service', 'election', 'job', 'search'];
const LISTS = ['services', 'members', 'network', 'elections', 'jobs', 'store', 'events'];

/* What the user has chosen, apart from the route. */
const ui = {
  limits: new Map(),      /* the lengths of the lists that the user has extended, by name */
  expanded: new Set(),    /* the keys of the texts that the user has expanded */
  pausedAt: null,         /* during a pause, the model and the time stand still */
  isResuming: false,
};
let route = {};

/* The values are encoded, so a name cannot add a parameter. A colon is harmless, and keeps an address readable. */
const fragment = (parameters) => `#${Object.entries(parameters).filter(([, value]) => value !== undefined)
  .map(([key, value]) => `${key}=${encodeURIComponent(value).replaceAll('%3A', ':')}`).join('&')}`;

const viewName = () => SUBJECTS.find((name) => route[name]) ?? (LISTS.includes(route.view) ? route.view : 'overview');

function readRoute() {
  route = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
  $('search').value = route.search ?? '';
  ui.limits.clear();
  ui.expanded.clear();
}

/* Changes the route without a new entry in the browser's history. */
function replaceRoute(parameters) {
  route = parameters;
  history.replaceState(history.state, '', fragment(route));
}

/* For the order or the grouping of what the view has already. */
function amendRoute(parameters) {
  replaceRoute({...route, ...parameters});
  draw();
}

/* An entry of the history remembers the link that has left it, which gets the focus again after Back. */
function noteOpenedLink({target}) {
  const href = target.closest('main a')?.href;
  if (href) history.replaceState({opened: href}, '');
}

function followRoute() {
  if (isLoggedOut) return;
  readRoute();
  pinOpenMember();
  loadView();
  scrollTo(0, 0);
  $('subject').focus({preventScroll: true});
  restoreFocus();
}

/* The link may appear only with the view's data. */
function restoreFocus() {
  if (document.activeElement.id === 'subject' && history.state?.opened) {
    findLink($('view'), history.state.opened)?.focus();
  }
}

/* A search is one entry of the history, however long the user types. */
function setSearch(text) {
  if (viewName() !== 'search' && route.view !== 'members') history.pushState(null, '');
  ui.limits.clear();
  replaceRoute(text ? {search: text, sort: route.sort} : {view: 'members', sort: route.sort});
  loadView();
}

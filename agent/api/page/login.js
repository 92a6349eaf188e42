/* What the page shows without a valid token. The browser asks for the token, and only when it loads the page. */

let isLoggedOut = false;

/* Whoever replaces a token wants to lock its holders out, so nothing of the cluster stays in the document. */
function logOut() {
  if (isLoggedOut) return;
  isLoggedOut = true;
  const heading = refreshedAt ? 'The agent has refused the token' : 'The token is missing, or was refused';
  ['cluster', 'about', 'controls', 'search', 'navigation'].forEach((id) => $(id).remove());
  patch($('login-title'), heading);
  $('login').hidden = false;
  $('login-title').focus();
  document.title = 'log in · selkie';
}

// At a proxy's sub-path without its last slash, the page's files would be looked for one folder above, where another cluster or nothing may be.
// The page loads this script by a query alone, which keeps the path as it is.

if (!location.pathname.endsWith('/')) {
  window.stop();
  location.replace(`${location.origin}${location.pathname}/${location.search}${location.hash}`);
}

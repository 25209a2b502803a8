// Keeps a visible page current. Every page also works without this script.
'use strict';

const REFRESH_MS = 5000;
const RUNNING_MS = 1000;
const LOADING_MS = 500;
const TIMEOUT_MS = 10000;

const main = document.getElementById('main');
const pause = document.getElementById('pause');
const offline = document.getElementById('offline');

const isLoading = () => main.ariaBusy === 'true';
const isLive = () => 'live' in main.dataset && pause.ariaPressed !== 'true' && getSelection().isCollapsed;

// Changes only what differs, so that focus and typed text stay. A form that differs is replaced whole: a focused button must never
// come to act on another row.
function update(shown, fresh) {
  if (shown.isEqualNode(fresh)) return;
  if (shown.nodeType !== Node.ELEMENT_NODE || shown.nodeName !== fresh.nodeName) {
    shown.replaceWith(fresh);
  } else if (shown.nodeName === 'FORM') {
    if (withoutTokens(shown) !== withoutTokens(fresh)) shown.replaceWith(fresh);
  } else {
    updateAttributes(shown, fresh);
    const before = [...shown.childNodes];
    const after = [...fresh.childNodes];
    after.forEach((child, i) => (i < before.length ? update(before[i], child) : shown.append(child)));
    before.slice(after.length).forEach((child) => child.remove());
  }
}

function updateAttributes(shown, fresh) {
  for (const name of new Set([...shown.getAttributeNames(), ...fresh.getAttributeNames()])) {
    if (name === 'open') continue;
    if (fresh.hasAttribute(name)) shown.setAttribute(name, fresh.getAttribute(name));
    else shown.removeAttribute(name);
  }
}

// Spring Security masks its token differently in each response.
function withoutTokens(form) {
  const copy = form.cloneNode(true);
  copy.querySelector('[name=_csrf]')?.remove();
  return copy.outerHTML;
}

async function refresh() {
  try {
    const address = location.origin + location.pathname + location.search;
    const response = await fetch(address, {headers: {'X-Refresh': '1'}, redirect: 'error', signal: AbortSignal.timeout(TIMEOUT_MS)});
    offline.hidden = response.ok;
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    // Rows must not move under a pointer that is about to click.
    if (response.ok && (isLoading() || !isAboutToClick())) update(main, page.getElementById('main'));
  } catch {
    offline.hidden = false;
  }
}

let pointedAt = 0;
const isAboutToClick = () => Date.now() - pointedAt < 1000;
main.addEventListener('pointermove', (event) => {
  if (event.target.closest('form[method=post]')) pointedAt = Date.now();
});

// Rounds down to one unit, as the server does for durations.
function showAges(page) {
  for (const time of page.querySelectorAll('time')) {
    const seconds = (Date.now() - Date.parse(time.dateTime)) / 1000;
    const [unit, size] = [['days', 86400], ['h', 3600], ['min', 60]].find(([, each]) => Math.abs(seconds) >= 2 * each) ?? ['s', 1];
    const age = `${Math.floor(Math.abs(seconds) / size).toLocaleString('en')} ${unit}`;
    if (!Number.isNaN(seconds)) time.dataset.age = seconds <= -1 ? `in ${age}` : `${age} ago`;
  }
}

function delay() {
  if (isLoading()) return LOADING_MS;
  return main.querySelector('[data-running]') ? RUNNING_MS : REFRESH_MS;
}

function schedule() {
  showAges(main);
  pause.hidden = !('live' in main.dataset);
  setTimeout(async () => {
    if (!document.hidden && (isLoading() || isLive())) await refresh();
    schedule();
  }, delay());
}

pause.addEventListener('click', () => {
  pause.ariaPressed = String(pause.ariaPressed !== 'true');
});
document.addEventListener('keydown', (event) => {
  if (event.key === '/' && !event.target.matches('input, select, textarea')) {
    event.preventDefault();
    document.getElementById('find').focus();
  }
});
schedule();

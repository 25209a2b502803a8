// Keeps a visible page current. Every page also works without this script.
'use strict';

const REFRESH_MS = 5000;
const RUNNING_MS = 1000;
const LOADING_MS = 500;
const TIMEOUT_MS = 10000;
const OLD_SECONDS = 15;

const main = document.getElementById('main');
const pause = document.getElementById('pause');
const offline = document.getElementById('offline');
const loggedOut = document.getElementById('logged-out');

const isLoading = () => main.ariaBusy === 'true';
const isPaused = () => pause.ariaPressed === 'true';
const isLive = () => 'live' in main.dataset && !isPaused() && getSelection().isCollapsed;
const isCounting = () => !isPaused() && document.querySelector('.count[data-loading]') !== null;

// Changes only what differs, so that focus, ticks, open details and typed text stay. A form that differs is replaced whole: a
// focused button must never come to act on another row.
function update(shown, fresh) {
  if (shown.isEqualNode(fresh)) return;
  if (shown.nodeType !== Node.ELEMENT_NODE || shown.nodeName !== fresh.nodeName) {
    shown.replaceWith(fresh);
  } else if (shown.nodeName === 'FORM') {
    if (essence(shown) !== essence(fresh)) shown.replaceWith(fresh);
    else fresh.querySelectorAll('.field small').forEach((note) => update(document.getElementById(note.id), note));
  } else {
    updateAttributes(shown, fresh);
    updateChildren(shown, fresh);
  }
}

// A node only ever becomes a node of the same identity: the same item of a list (see Ui.item), or a link to the same address.
function identity(node) {
  if (node.nodeType !== Node.ELEMENT_NODE) return node.nodeName;
  const mark = ['data-topic', 'id', 'href', 'action'].map((name) => node.getAttribute(name)).find(Boolean);
  return `${node.nodeName} ${mark ?? node.classList[0] ?? ''}`;
}

function updateChildren(shown, fresh) {
  const unused = new Map();
  for (const child of shown.childNodes) {
    const key = identity(child);
    if (!unused.has(key)) unused.set(key, []);
    unused.get(key).push(child);
  }
  const pairs = [...fresh.childNodes].map((child) => [unused.get(identity(child))?.shift() ?? child, child]);
  [...unused.values()].flat().forEach((child) => child.remove());
  let next = shown.firstChild;
  for (const [child] of pairs) {
    if (child === next) next = next.nextSibling;
    else shown.insertBefore(child, next);
  }
  for (const [child, freshChild] of pairs) update(child, freshChild);
}

function updateAttributes(shown, fresh) {
  for (const name of new Set([...shown.getAttributeNames(), ...fresh.getAttributeNames()])) {
    if (name === 'open') continue;
    if (fresh.hasAttribute(name)) shown.setAttribute(name, fresh.getAttribute(name));
    else shown.removeAttribute(name);
  }
}

// Each response has its own page id and its own mask of Spring Security's token. The note under a time field can follow the clock.
function essence(form) {
  const copy = form.cloneNode(true);
  copy.querySelectorAll('[name=tailrace_page], [name=_csrf], .field small').forEach((each) => each.remove());
  copy.querySelector('details')?.removeAttribute('open');
  return copy.outerHTML;
}

let updatedAt = Date.now();
async function refresh(withContent) {
  try {
    const address = location.origin + location.pathname + location.search;
    const response = await fetch(address, {headers: {'X-Refresh': '1'}, redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS)});
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    // An application that embeds the console may redirect to its login, or answer with that page.
    const needsLogin = response.ok ? !page.getElementById('logged-out') : response.type === 'opaqueredirect' || [401, 403].includes(response.status);
    loggedOut.hidden = !needsLogin;
    offline.hidden = response.ok || needsLogin;
    if (!response.ok || needsLogin) return;
    for (const count of document.querySelectorAll('.count')) update(count, page.getElementById(count.id));
    // Rows must not move under a pointer that is about to click, or while some are ticked.
    if (withContent && (isLoading() || !(isAboutToClick() || ticks().length > 0))) {
      const focused = document.activeElement;
      showTimes(page);
      foldFilters(page);
      update(main, page.getElementById('main'));
      // An element loses the focus when its row changes places with another.
      if (focused !== document.activeElement) focused?.focus({preventScroll: true});
      showTicks();
      updatedAt = Date.now();
    }
  } catch {
    loggedOut.hidden = true;
    offline.hidden = false;
  }
}

let pointedAt = 0;
const isAboutToClick = () => Date.now() - pointedAt < 1000;
main.addEventListener('pointermove', (event) => {
  if (event.target.closest('form[method=post]')) pointedAt = Date.now();
});

// The second click of a double click can reach the next page, on which another action may lie under the pointer.
main.addEventListener('click', (event) => {
  if (event.detail > 1 && event.target.closest('form[method=post] button')) event.preventDefault();
});

const checkboxes = () => [...main.querySelectorAll('td [type=checkbox]')];
const ticks = () => checkboxes().filter((box) => box.checked);

function tickAll(isTicked) {
  for (const box of checkboxes()) box.checked = isTicked;
  showTicks();
}

function showTicks() {
  const all = document.getElementById('tick-all');
  if (!all) return;
  const count = ticks().length;
  all.checked = count === checkboxes().length;
  all.indeterminate = count > 0 && !all.checked;
  setText(main.querySelector('.selected output'), count > 0 ? `${count} selected` : '');
}

main.addEventListener('change', ({target}) => (target.id === 'tick-all' ? tickAll(target.checked) : showTicks()));
// The browser restores the ticks when the operator goes back to a list.
addEventListener('pageshow', () => setTimeout(showTicks));

// On a phone, unfolded filters would push the list off the screen. A faulty field stays in sight.
function foldFilters(page) {
  if (matchMedia('(width <= 44rem)').matches) page.querySelector('.filters details:not(:has([aria-invalid]))')?.removeAttribute('open');
}

// Rounds down to one unit, as the server does for durations.
function duration(seconds) {
  const [unit, size] = [['days', 86400], ['h', 3600], ['min', 60]].find(([, each]) => seconds >= 2 * each) ?? ['s', 1];
  return `${Math.floor(seconds / size).toLocaleString('en')} ${unit}`;
}

// The form of TimeText.format. It has the offset, so that a copied time means the same in a terminal or in psql.
function localTime(date) {
  const east = -date.getTimezoneOffset() * 60000;
  const offset = east === 0 ? 'UTC' : (east > 0 ? '+' : '-') + new Date(Math.abs(east)).toISOString().slice(11, 16);
  return `${new Date(date.getTime() + east).toISOString().slice(0, -5).replace('T', ' ')} ${offset}`;
}

// Setting the same text again would end a selection.
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function showTimes(page) {
  for (const time of page.querySelectorAll('time.local')) {
    const date = new Date(time.dateTime);
    const seconds = (Date.now() - date) / 1000;
    if (Number.isNaN(seconds)) continue;
    setText(time, localTime(date));
    time.dataset.age = seconds <= -1 ? `in ${duration(-seconds)}` : `${duration(Math.abs(seconds))} ago`;
  }
}

// Data also grows old while the page is paused, hidden or cut off.
function showDataAges() {
  for (const age of main.querySelectorAll('.age[data-seconds]')) {
    const seconds = Math.max(0, Number(age.dataset.seconds) + (Date.now() - updatedAt) / 1000);
    setText(age, seconds < 1 ? 'as of now' : `as of ${duration(seconds)} ago`);
    age.classList.toggle('old', seconds >= OLD_SECONDS);
  }
}

// The server needs the zone for typed times and for charts. A page that it made for another zone is loaded again.
function announceZone() {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const cookie = `tailrace_zone=${zone}`;
  if (document.cookie.split('; ').includes(cookie)) return;
  document.cookie = `${cookie}; Max-Age=31536000; SameSite=Lax`;
  if (zone !== main.dataset.zone && main.querySelector('.age')) main.ariaBusy = 'true';
}

function delay() {
  if (isLoading()) return LOADING_MS;
  if (isCounting()) return RUNNING_MS;
  return main.querySelector('[data-running]') ? RUNNING_MS : REFRESH_MS;
}

function schedule() {
  showTimes(main);
  showDataAges();
  pause.hidden = !('live' in main.dataset);
  setTimeout(async () => {
    // A page that stands still, such as a confirmation, still gets the counts of its tabs.
    const withContent = isLoading() || isLive();
    if (!document.hidden && (withContent || isCounting())) await refresh(withContent);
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
document.addEventListener('visibilitychange', showDataAges);
announceZone();
foldFilters(main);
schedule();

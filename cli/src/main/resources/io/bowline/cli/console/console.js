// SPDX-License-Identifier: Apache-2.0
// Keeps a page current. Every page also works without this script.
'use strict';

const FOCUSABLE = 'a[href], button, input, select, textarea, summary, pre';
const main = document.getElementById('main');
const offline = document.getElementById('offline');

/** Whether replacing the content would take away what the user is entering or selecting. */
function isInUse() {
  const edited = [...main.querySelectorAll('input, textarea')].some(
    (field) => field.value !== field.defaultValue);
  const chosen = [...main.querySelectorAll('select')].some((list) => list.selectedIndex
    !== Math.max(0, [...list.options].findIndex((option) => option.defaultSelected)));
  return edited || chosen || main.matches(':active') || !getSelection().isCollapsed
    || document.activeElement.matches('textarea, select');
}

/** Identifies a control by what it does, so that the focus never moves to another action. */
function identity(control) {
  return control.getAttribute('href')
    ?? [control.form?.getAttribute('action'), control.name, control.textContent].join(' ');
}

/** Proposes the browser's time zone for a search, and scrolls each body to its match. */
function prepareSearch() {
  const zone = main.querySelector('input[name=zone]');
  if (zone && !zone.defaultValue) {
    zone.defaultValue = Intl.DateTimeFormat().resolvedOptions().timeZone ?? '';
  }
  main.querySelectorAll('pre > mark').forEach((match) => {
    match.parentElement.scrollTop = match.offsetTop - match.parentElement.clientHeight / 2;
  });
}

function show(next) {
  const content = next.getElementById('main');
  const active = document.activeElement;
  const focused = active !== main && main.contains(active) ? identity(active) : null;
  const open = [...main.querySelectorAll('details')].map((details) => details.open);
  const scrolled = [...main.querySelectorAll('.scroll')].map((table) => table.scrollLeft);
  document.title = next.title;
  document.getElementById('connection').replaceWith(next.getElementById('connection'));
  main.dataset.refresh = content.dataset.refresh;
  main.setAttribute('aria-busy', content.getAttribute('aria-busy'));
  main.replaceChildren(...content.childNodes);
  prepareSearch();
  main.querySelectorAll('details').forEach((details, i) => { details.open = open[i] ?? false; });
  main.querySelectorAll('.scroll').forEach((table, i) => { table.scrollLeft = scrolled[i] ?? 0; });
  [...main.querySelectorAll(FOCUSABLE)]
    .find((control) => identity(control) === focused)
    ?.focus({ preventScroll: true });
}

async function refresh() {
  if (!document.hidden && !isInUse()) {
    try {
      const response = await fetch(location.href, { signal: AbortSignal.timeout(15000) });
      const next = new DOMParser().parseFromString(await response.text(), 'text/html');
      offline.hidden = next.getElementById('main') !== null;
      if (offline.hidden && !isInUse()) {
        show(next);
      }
    } catch {
      offline.hidden = false;
    }
  }
  schedule();
}

function schedule() {
  if (main.dataset.refresh) {
    setTimeout(refresh, 1000 * Number(main.dataset.refresh));
  }
}

prepareSearch();
schedule();

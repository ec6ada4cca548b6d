/** The page's only script applies live updates and submits forms without reloading. The page also works without it. */
export const browserScript = `'use strict';
const main = document.querySelector('main');
const put = (id, text) => { document.getElementById(id).textContent = text; };
const said = document.getElementById('said');
let forget;
const say = (text, kind = '') => {
  clearTimeout(forget);
  put('said', text);
  said.className = kind;
  if (kind === 'done') forget = setTimeout(say, 15000, '');
};
said.addEventListener('click', () => say(''));
const partsOf = (text) => new DOMParser().parseFromString(text, 'text/html');

// Only nodes that differ are updated, so that the focus and expanded sections are preserved.
const fill = (old, now) => {
  if (old.isEqualNode(now)) return;
  if (old.nodeName !== now.nodeName || old.id !== now.id || !old.attributes) return old.replaceWith(now);
  const ours = ['open', 'disabled'];
  for (const { name } of [...old.attributes]) if (!now.hasAttribute(name) && !ours.includes(name)) old.removeAttribute(name);
  for (const { name, value } of now.attributes) if (!ours.includes(name)) old.setAttribute(name, value);
  const was = [...old.childNodes], is = [...now.childNodes];
  is.forEach((node, at) => was[at] ? fill(was[at], node) : old.append(node));
  was.slice(is.length).forEach((node) => node.remove());
};
const reload = async () => {
  const answer = await fetch(location.href);
  if (answer.status === 401 || answer.status === 403) return location.reload();
  if (answer.ok) fill(main, partsOf(await answer.text()).querySelector('main'));
  return answer.ok;
};

let source, heardAt, lostAt;
const hear = () => {
  heardAt = Date.now();
  if (!lostAt) return;
  lostAt = undefined;
  document.body.classList.remove('away');
  say('');
  put('since', '');
};
const lose = () => {
  if (lostAt) return;
  lostAt = heardAt;
  document.body.classList.add('away');
  const leaves = document.querySelector('[data-leaves]');
  say((leaves ? leaves.dataset.leaves + ' is rebooting.' : 'No response from ' + location.hostname + '.') + ' This page will reconnect automatically.');
};
const watch = () => {
  source = new EventSource('/live');
  source.onopen = hear;
  source.addEventListener('alive', hear);
  for (const part of document.querySelectorAll('[data-live]'))
    source.addEventListener(part.id, ({ data }) => {
      hear();
      const now = part.cloneNode(false);
      now.innerHTML = data;
      fill(part, now);
      document.title = document.querySelector('h1').textContent;
    });
  source.addEventListener('login', () => location.reload());
  source.onerror = async ({ target }) => {
    if (target.readyState !== EventSource.CLOSED) return lose();
    // The browser has stopped reconnecting, so the page is fetched again.
    if (await reload().catch(() => false)) hear(); else lose();
    if (target === source) setTimeout(() => { if (target === source) watch(); }, 3000);
  };
};
if (document.querySelector('[data-live]')) {
  heardAt = Date.now();
  watch();
  document.addEventListener('visibilitychange', () => {
    source.close();
    heardAt = Date.now();
    if (!document.hidden) watch();
  });
  setInterval(() => {
    // A node that loses power does not close the connection, so a long silence counts as a disconnect.
    if (!document.hidden && !lostAt && Date.now() - heardAt > 30000) { source.close(); lose(); watch(); }
    if (!lostAt) return;
    const s = Math.round((Date.now() - lostAt) / 1000);
    put('since', 'offline for ' + Math.floor(s / 60) + ':' + String(s % 60).padStart(2, '0'));
  }, 1000);
}

// Pages without a live stream poll while a plan or a rehearsal is pending.
if (!document.querySelector('[data-live]')) setInterval(() => { if (document.querySelector('[data-again]')) reload(); }, 2000);
// The login page polls until the user has logged in to Proxmox VE in another tab.
if ('waits' in main.dataset) {
  const ask = async () => { if (![401, 503].includes((await fetch(location.href)).status)) location.reload(); };
  setInterval(ask, 5000);
  document.addEventListener('visibilitychange', ask);
}

document.addEventListener('submit', async (event) => {
  event.preventDefault();
  const form = event.target, button = form.querySelector('button');
  button.disabled = true;
  say(button.textContent + ' …');
  try {
    const answer = await fetch(form.action, { method: 'POST', body: new URLSearchParams(new FormData(form)) });
    if (answer.status === 401) return location.reload();
    say([...partsOf(await answer.text()).querySelectorAll('main h1, main h1 + p')].map((part) => part.textContent.trim()).filter(Boolean).join('. '), answer.ok ? 'done' : 'bad');
    if (answer.ok) form.closest('details')?.removeAttribute('open');
    if (!source) await reload();
  } catch {
    say('No response. The action may or may not have been carried out: check the status before you try again.', 'bad');
  }
  button.disabled = false;
});
`;

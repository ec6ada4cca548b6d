/** Applies the search, filters, sorting and paging of a table without a reload. The address holds the current selection. */
import { encodeForm } from './action-forms.ts';
import { refreshStaticSections } from './page-refresh.ts';
import { showToast } from './toast.ts';

const typingDelayMs = 200;

export function filterTableInPlace(): void {
  let typingTimer: number | undefined;
  const search = (form: HTMLFormElement) => {
    clearTimeout(typingTimer);
    void showSelection(`${location.pathname}?${encodeForm(form).toString()}`);
  };
  document.addEventListener('input', ({ target }) => {
    const form = target instanceof Element ? target.closest<HTMLFormElement>('#search') : null;
    if (form === null) return;
    clearTimeout(typingTimer);
    typingTimer = setTimeout(() => search(form), typingDelayMs);
  });
  document.addEventListener('submit', (event) => {
    if (!(event.target instanceof HTMLFormElement) || event.target.id !== 'search') return;
    event.preventDefault();
    search(event.target);
  });
  document.addEventListener('click', (event) => {
    const link = findClickedLink(event, '#inventory a[data-select]');
    if (link === undefined) return;
    event.preventDefault();
    const url = new URL(link.href);
    // The link was rendered before the latest keystrokes, so its search text may be outdated.
    const text = document.querySelector<HTMLInputElement>('#search [name=q]')?.value ?? '';
    if (text === '') url.searchParams.delete('q');
    else url.searchParams.set('q', text);
    clearTimeout(typingTimer);
    void showSelection(`${url.pathname}${url.search}`);
  });
}

/** Returns the clicked link, unless the user wants to open it in another tab or window. */
function findClickedLink(event: MouseEvent, selector: string): HTMLAnchorElement | undefined {
  if (event.ctrlKey || event.metaKey || event.shiftKey || !(event.target instanceof Element)) return undefined;
  return event.target.closest<HTMLAnchorElement>(selector) ?? undefined;
}

async function showSelection(url: string): Promise<void> {
  history.replaceState(null, '', url);
  if (!(await refreshStaticSections())) showToast('The table could not be updated, because the server did not respond.', 'error');
}

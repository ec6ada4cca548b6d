/** Submits the forms of action buttons without leaving the page, and shows the server's answer. */
import { getElement, parseMainElement } from './dom.ts';
import { refreshPage } from './page-refresh.ts';
import { showToast } from './toast.ts';

export function submitActionsInBackground(): void {
  document.addEventListener('submit', (event) => {
    if (!(event.target instanceof HTMLFormElement) || event.target.method !== 'post') return;
    event.preventDefault();
    void submit(event.target);
  });
  document.addEventListener('keydown', ({ key }) => {
    if (key === 'Escape') document.querySelector('.confirm[open]')?.removeAttribute('open');
  });
}

async function submit(form: HTMLFormElement): Promise<void> {
  const button = getElement<HTMLButtonElement>('button', form);
  button.disabled = true;
  showToast('Sending the request…');
  try {
    const response = await fetch(form.action, { method: 'POST', body: encodeForm(form) });
    if (response.status === 401) return location.reload();
    const answer = parseMainElement(await response.text());
    const hasLiveSections = document.querySelector('[data-live]') !== null;
    const startsRun = form.id === 'do-start' || form.id === 'do-rollback';
    // Only the overview can show the run that is starting.
    if (response.ok && startsRun && !hasLiveSections) return location.assign('/');
    const sentences = [...answer.querySelectorAll('h1, h1 + p')].map(({ textContent }) => textContent.trim()).filter(Boolean);
    showToast(sentences.join('. '), response.ok ? 'success' : 'error');
    // A refused form stays open with what was typed, so that the user can correct it.
    if (response.ok) {
      form.reset();
      form.closest('.confirm')?.removeAttribute('open');
    }
    // The run appears above the machines.
    if (response.ok && startsRun) scrollTo(0, 0);
    if (!hasLiveSections) await refreshPage();
  } catch {
    showToast('No response. The action may or may not have been carried out, so check the status before you try again.', 'error');
  } finally {
    button.disabled = false;
  }
}

export function encodeForm(form: HTMLFormElement): URLSearchParams {
  return new URLSearchParams([...new FormData(form)].flatMap(([name, value]) => (typeof value === 'string' ? [[name, value]] : [])));
}

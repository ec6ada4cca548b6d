/** Shows one short message at the bottom of the window. */
import { getElement } from './dom.ts';

const successVisibleMs = 8000;
const toast = getElement('#toast');
let hideTimer: number | undefined;

toast.addEventListener('click', () => showToast(''));

/** Replaces the message. An empty text hides it, and only a success message disappears by itself. */
export function showToast(text: string, kind: 'info' | 'success' | 'error' = 'info'): void {
  clearTimeout(hideTimer);
  toast.textContent = text;
  toast.className = kind;
  if (kind === 'success') hideTimer = setTimeout(() => showToast(''), successVisibleMs);
}

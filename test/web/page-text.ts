/** Returns the text of a page's main part, as a user would read it. */
export function getPageText(html: string): string {
  return html
    .replace(/^[^]*<main[^>]*>/, '')
    .replace(/<\/main>[^]*$/, '')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll(/\s+/g, ' ');
}

/** Lists the actions of the forms on a page. */
export function listActions(html: string): readonly string[] {
  return [...html.matchAll(/<form id="do-([\w-]+)"/g)].map(([, action = '']) => action);
}

/** Parses HTML from the server and merges it into the document. */

/** These attributes reflect what the user has done on the page, so an update from the server does not overwrite them. */
const userStateAttributes: readonly string[] = ['open', 'disabled'];

export function getElement<T extends HTMLElement = HTMLElement>(selector: string, root: ParentNode = document): T {
  const element = root.querySelector<T>(selector);
  if (element === null) throw new Error(`the page has no ${selector}`);
  return element;
}

export function parseMainElement(html: string): HTMLElement {
  return getElement('main', new DOMParser().parseFromString(html, 'text/html'));
}

/**
 * Makes `current` equal to `next`. Only nodes that differ are touched, which preserves the focus, typed text and expanded sections.
 *
 * @param keep - Selects the elements that must not be changed.
 */
export function mergeNode(current: ChildNode, next: ChildNode, keep?: string): void {
  if (current.isEqualNode(next)) return;
  if (!(current instanceof Element && next instanceof Element) || current.nodeName !== next.nodeName || current.id !== next.id)
    return current.replaceWith(next);
  if (keep !== undefined && current.matches(keep)) return;
  for (const { name } of [...current.attributes])
    if (!next.hasAttribute(name) && !userStateAttributes.includes(name)) current.removeAttribute(name);
  for (const { name, value } of next.attributes) if (!userStateAttributes.includes(name)) current.setAttribute(name, value);
  const [currentChildren, nextChildren] = [[...current.childNodes], [...next.childNodes]];
  nextChildren.forEach((child, index) => {
    const existing = currentChildren[index];
    if (existing === undefined) current.append(child);
    else mergeNode(existing, child, keep);
  });
  for (const surplus of currentChildren.slice(nextChildren.length)) surplus.remove();
}

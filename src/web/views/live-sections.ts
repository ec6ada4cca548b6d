/** Defines the parts of the overview that the live stream updates. */
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';

/** The live stream sends each section separately, and only when it has changed. */
export type HomePageSections = Readonly<Record<'now' | 'cluster' | 'machines' | 'events' | 'outlook', SafeHtml>>;

export const emptyHomeSections: HomePageSections = {
  now: emptyHtml,
  cluster: emptyHtml,
  machines: emptyHtml,
  events: emptyHtml,
  outlook: emptyHtml,
};

export function renderHomePageContent(sections: HomePageSections, table: SafeHtml): SafeHtml {
  const render = (id: keyof HomePageSections) => markup`<section id="${id}" data-live>${sections[id]}</section>`;
  return markup`${render('now')}${render('cluster')}<div class="run-details">${render('machines')}${render('events')}</div>${table}${render('outlook')}`;
}

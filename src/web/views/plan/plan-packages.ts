/** Lists the packages that a plan installs, each once with the machines that get it. */
import { listPlannedPackageChanges, type PlannedPackageChange } from '../../../model/plan/package-changes.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { renderBadge, renderSmall } from '../components.ts';
import { renderPackageTable, renderVersionChange } from '../package-table.ts';

const maxUnfolded = 10;
/** This limit keeps the page of a large cluster small. */
const maxListed = 1000;

export function renderPlannedPackages(plan: Plan): SafeHtml {
  const changes = [...listPlannedPackageChanges(plan)].sort((a, b) => Number(b.security) - Number(a.security));
  if (changes.length === 0) return emptyHtml;
  const folded = changes.slice(maxUnfolded, maxListed);
  return markup`<h2>Packages</h2>${renderTable(changes.slice(0, maxUnfolded))}
    ${folded.length === 0 ? emptyHtml : markup`<details class="fold" id="more-packages"><summary>${folded.length} more</summary>${renderTable(folded)}</details>`}
    ${changes.length > maxListed ? markup`<p class="soft">And ${changes.length - maxListed} more. To list all of them, run <code>proxroll plan --changes</code></p>` : emptyHtml}`;
}

function renderTable(changes: readonly PlannedPackageChange[]): SafeHtml {
  const rows = changes.map(
    (change) => markup`<tr><th scope="row">${change.name} ${renderSmall(`on ${formatShortList(change.nodes)}`)}</th>
      <td>${renderVersionChange(change)}</td><td>${change.security ? renderBadge('bad', 'security') : emptyHtml}</td></tr>`,
  );
  return renderPackageTable(['Package', 'Version', 'Type'], rows);
}

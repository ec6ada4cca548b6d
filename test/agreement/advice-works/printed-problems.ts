/** Reads blockers and skipped machines from what `proxroll check` and `proxroll why-not` print. */

export interface PrintedFix {
  /** The sentences, with each command between « and ». */
  readonly text: string;
  /** The lines to paste into the configuration. */
  readonly lines: readonly string[];
}

export interface PrintedProblem {
  /** The code of the check, or `skipped`. */
  readonly code: string;
  readonly title: string;
  readonly evidence: string;
  readonly fixes: readonly PrintedFix[];
  /** The guests that the title names. */
  readonly vmids: readonly number[];
}

export function parseBlockers(output: string): readonly PrintedProblem[] {
  return output.split(/^(?= {2}(?:blocker|unknown|warning|info) )/m).flatMap((block) => {
    if (!/^ {2}(blocker|unknown) /.test(block)) return [];
    const [heading = '', ...sections] = block.split(/^(?= {11}(?:seen|fix|also| {2}or):)/m);
    const [, title = '', code = ''] = /^\S+ (.*) \[([\w-]+)\]$/.exec(unwrap(heading)) ?? [];
    const evidence = unwrap(sections.find((section) => /^ *seen:/.test(section)) ?? '').replace('seen: ', '');
    const fixes = sections.filter((section) => /^ *(fix|or):/.test(section)).map((section) => parseFix(section, 17));
    return [{ code, title, evidence, fixes, vmids: listVmids(title) }];
  });
}

export function parseSkipReasons(output: string): readonly PrintedProblem[] {
  return output.split(/^(?=\S)/m).flatMap((block) => {
    const [title = '', ...reasons] = block.split(/^(?= {2}\S)(?<! {2}\S.*\n)/m);
    return reasons.map((reason) => {
      const [why = '', ...fixes] = reason.split(/^(?= {4}fix:)/m);
      const common = { code: 'skipped', title: title.trim(), evidence: unwrap(why), vmids: listVmids(title) };
      return { ...common, fixes: fixes.map((fix) => parseFix(fix, 9)) };
    });
  });
}

/** @param indent The column at which the sentences begin. Commands are indented further, and lines to paste not at all. */
function parseFix(section: string, indent: number): PrintedFix {
  const rows = section.split('\n').filter((row) => row.trim() !== '');
  const parts = rows.filter((row) => row.startsWith(' ')).map((row) => row.slice(indent));
  const text = parts.map((part) => (part.startsWith('  ') ? `«${part.trim()}»` : part)).join(' ');
  return { text: text.trim().replace(/(; add to \S+)?:$/, ''), lines: rows.filter((row) => !row.startsWith(' ')) };
}

function unwrap(text: string): string {
  return text.trim().replaceAll(/\s+/g, ' ');
}

export function listVmids(text: string): readonly number[] {
  return [...text.matchAll(/\b(?:vm|ct) (\d+)/g)].map(([, vmid]) => Number(vmid));
}

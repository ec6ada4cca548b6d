/** Generates `docs/problems.md`, which lists every check, pause and exit code with the text that `proxroll explain` prints. */
import { pauseExplanations } from '../src/report/status/pause-explanations.ts';
import { Exit, exitCodeExplanations } from '../src/cli/errors/exit-codes.ts';
import type { ProblemCodeExplanation } from '../src/model/run/finding.ts';
import type { PauseCode } from '../src/model/run/pause.ts';
import { toTextParts, type RichText } from '../src/model/text/rich-text.ts';
import { pveCheckExplanations } from '../src/stages/pve/preflight-checks/explanations.ts';
import { releaseCheckExplanations } from '../src/stages/pve/release-upgrade/explanations.ts';
import type { CheckName } from '../src/stages/pve/preflight-checks/preflight.ts';

/** Most clusters run into these problems first, so they are listed first. */
const commonCodes: readonly (CheckName | PauseCode)[] = [
  'guest-moves',
  'guest-locks',
  'tasks',
  'memory',
  'quorum',
  'ssh',
  'subscription',
  'root-space',
  'upgrade.failed',
  'reboot.deadline',
];

export function renderProblemsMarkdown(): string {
  const codes: Readonly<Record<string, ProblemCodeExplanation>> = {
    ...pveCheckExplanations,
    ...releaseCheckExplanations,
    ...pauseExplanations,
  };
  const sections = (names: readonly string[]) =>
    names.flatMap((name) => (codes[name] === undefined ? [] : [renderSection(name, codes[name])]));
  const others = (table: object) =>
    sections(
      Object.keys(table)
        .sort()
        .filter((name) => !commonCodes.some((one) => one === name)),
    );
  return `# Problems and fixes

Each finding of \`proxroll check\` and each pause of a run ends with a code in square brackets, which \`proxroll explain CODE\` explains too.

A \`blocker\` prevents a run, and pauses one that is in progress before its next node. So does \`unknown\`: something could not be checked. The entries describe a run that you start, whereas the timer [skips what is blocked](#skipped-work).

## Open problems

\`proxroll status --verbose\` names the kind of each problem.

| shown as | meaning | ends when |
| --- | --- | --- |
| needs repair | a run left the machine broken or unverified, a service failed soon afterwards, a rollback is unfinished, or a guest obeyed its shutdown too late and is off | everything works as before that run, or you run \`proxroll updates NAME --accept\` |
| got worse, may have got worse | a node has [trouble on its new kernel](#node-health) | it is repaired or rolled back, or all nodes run that kernel |
| update failed | the update failed, and may have been rolled back | an update succeeds with all security fixes, or nothing is pending |
| rolled back on request | you took back a security fix or an \`update\` command | an update succeeds with all security fixes, or nothing is pending |
| may be broken | [something has got worse](guest-updates.md#verification) since an update | everything works as before, or you run \`proxroll dismiss NAME\` |
| not patched | a fault, such as a full disk or an internet outage, made a run skip it | a run does that work, or nothing is pending |
| security fix overdue | a fix has outlasted the run that should have brought it, or has no run to wait for | the fix is in use, or you hold or exclude the machine |
| broken repository | one of its repositories cannot be used | its package lists refresh without an error |
| copy not deleted | a snapshot or backup of proxroll's is left over, or a guest's [saves](commands.md#saves) keep it from migrating or lie on a storage that runs short | it is gone, or no longer in the way |

If you no longer want a broken service, disable it and run \`systemctl reset-failed\`.

## Common problems

${sections(commonCodes).join('\n')}
## Other checks

${others(pveCheckExplanations).join('\n')}
## Checks for the upgrade to Proxmox VE 9

Only \`proxroll check --release\` reports these, for the nodes or for [a guest](commands.md#a-guest-from-debian-12-to-13).

${others(releaseCheckExplanations).join('\n')}
## Other pauses

${others(pauseExplanations).join('\n')}
## Exit codes

| code | meaning | what to do |
| --- | --- | --- |
${Object.entries(Exit)
  .map(([name, code]) => {
    const { means, fix, more = '' } = exitCodeExplanations[name as keyof typeof Exit];
    return `| \`${code}\` ${name} | ${[means, more].join(' ').trim()} | ${toMarkdown(fix)} |`;
  })
  .join('\n')}

\`proxroll.service\` exits with the same codes, so \`systemctl --failed\` shows a run that needs you. systemd's own names for them
(\`3/NOTIMPLEMENTED\`, \`4/NOPERMISSION\`, \`5/NOTINSTALLED\`, \`6/NOTCONFIGURED\`) mean nothing here.

\`proxroll rehearse\` exits with 0, 3 or 4 as the run would. It exits with 1 if a safety rule broke, the run hung, a replay differed or an injected failure never occurred.
A \`SAFETY VIOLATION\` is a bug in proxroll: do not start a run, and please report it.

With \`--if-needed\`, \`drain\` exits with 3 if a guest has started on the drained node or another node is offline, and \`undrain\` if the node is offline or was drained from another node.
`;
}

/** Puts backticks around each command. Commands that only a semicolon separates share one pair. */
function toMarkdown(advice: RichText): string {
  return toTextParts(advice)
    .map(({ kind, text }) => (kind === 'command' ? `\`${text}\`` : text))
    .join('')
    .replaceAll('`; `', '; ');
}

function renderSection(name: string, { means, fix, more }: ProblemCodeExplanation): string {
  return (
    [`### \`${name}\``, means, ...(fix === '' ? [] : [`**Fix:** ${toMarkdown(fix)}`]), ...(more === undefined ? [] : [more]), '']
      .join('\n\n')
      .trimEnd() + '\n'
  );
}

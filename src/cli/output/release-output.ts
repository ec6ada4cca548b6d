/** Formats the result of `proxroll check --release` for the terminal. */
import { pluralize } from '../../model/text/format.ts';
import { formatFindings, type TextOutputOptions } from '../../report/plan/findings.ts';
import { createColourizer } from '../../report/terminal/terminal.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';
import type { NodeReleasePlan, ReleaseAssessment } from '../../stages/pve/release-upgrade/assess.ts';
import { newRelease, releaseCheckCommand } from '../../model/cluster/supported-upgrade.ts';
import { interruptedUpgradeRepair } from '../../stages/pve/release-upgrade/steps.ts';
import type { GuestReleaseAssessment } from '../../stages/guests/release-upgrade/assess.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';

const product = `Proxmox VE ${newRelease.pveMajor}`;

const phaseDescriptions: Readonly<Record<NodeReleasePlan['phase'], string>> = {
  'not-started': 'not started',
  drained: 'drained',
  'sources-switched': 'repositories switched',
  upgrading: 'upgrade not finished',
  upgraded: 'upgraded, not rebooted yet',
  rebooted: 'rebooted, still drained',
  done: 'done',
  unknown: 'state unknown',
};

export function formatReleaseAssessment({ blocked, findings, sequence }: ReleaseAssessment, options: TextOutputOptions): string {
  if (sequence.length === 0) return `All nodes run ${product}. There is nothing left to upgrade.`;
  const paragraph = (text: RichText) => wrapText(text, options.width).join('\n');
  const ready = `${pluralize(sequence.length, 'node')} can continue to ${product}`;
  const order = sequence.map(({ node, phase }) => (phase === 'not-started' ? node : `${node} (${phaseDescriptions[phase]})`));
  const hasUpgradeSteps = sequence.some(({ phase, steps }) => steps.length > 0 && phase !== 'upgraded' && phase !== 'rebooted');
  const rebootable = blocked ? sequence.filter(({ phase, steps }) => phase === 'upgraded' && steps.length > 0) : [];
  return [
    formatFindings(findings, options, ready, `Not ready for ${product}`).trimEnd(),
    ...rebootable.map(({ node }) => paragraph(`${node} can reboot: the reasons above concern only the nodes that follow it.`)),
    paragraph(`Order: ${order.join(', ')}`),
    ...(blocked ? [paragraph(rich`Resolve the reasons above, then repeat ${releaseCheckCommand} to get the commands for all nodes.`)] : []),
    ...(hasUpgradeSteps
      ? [paragraph(precautions), `If a power failure interrupts the upgrade, run on that node: ${interruptedUpgradeRepair}`]
      : []),
    ...sequence.filter(({ steps }) => steps.length > 0).map((plan) => formatNodePlan(plan, options)),
  ].join('\n\n');
}

export function formatGuestReleaseAssessment(
  { blocked, findings, sequence: [plan] }: GuestReleaseAssessment,
  options: TextOutputOptions,
): string {
  const debian = `Debian ${newRelease.debianMajor}`;
  const isDone = plan.phase === 'done';
  const state = `${plan.node} ${isDone ? 'runs' : 'can be upgraded to'} ${debian}`;
  const withRepairs = `${state}, but needs repairs${isDone ? '' : ' afterwards'}`;
  const ready = findings.some(({ check }) => check === 'release-applications') ? withRepairs : state;
  const notes = [
    ...(findings.length > 0 && plan.phase !== 'unknown' ? ['Make each fix inside the guest, unless it names a node.'] : []),
    ...(blocked && plan.phase === 'not-started' ? ['Then repeat this check to get the commands for the upgrade.'] : []),
    ...(plan.steps.length > 0
      ? [
          'Run the commands as root, one at a time, and stop if one fails. Those for the guest interrupt its services, and do nothing on a node.',
        ]
      : []),
  ];
  return [
    formatFindings(findings, options, ready, isDone ? withRepairs : `Not ready for ${debian}`).trimEnd(),
    ...(notes.length > 0 ? [wrapText(notes.join(' '), options.width).join('\n')] : []),
    ...(plan.steps.length > 0 ? [formatNodePlan(plan, options)] : []),
  ].join('\n\n');
}

const precautions =
  'The upgrade cannot be undone, so have tested backups of all guests and console access to each node. Run the commands as root, one at a ' +
  'time, and stop if one fails. After the first node, watch it for a while before you continue.';

/** Commands are neither wrapped nor indented, and all other lines are shell comments, so that pasting too much does no harm. */
function formatNodePlan({ node, phase, repositories, steps }: NodeReleasePlan, { width, colour }: TextOutputOptions): string {
  const colourize = createColourizer(colour);
  const comment = (text: RichText) => wrapText(text, Math.max(20, width - 2)).map((line) => colourize('dim', `# ${line}`));
  return [
    colourize('bold', `### ${node}: ${phaseDescriptions[phase]}`),
    ...(repositories.length === 0 ? [] : comment('Its repositories will be as follows. Options and passwords are kept, but not shown.')),
    ...repositories.map((line) => `#   ${line}`),
    ...steps.flatMap(({ where, description, command }, index) => [
      '',
      ...comment(rich`${index + 1}. On ${where}: ${description}.`),
      command,
    ]),
  ].join('\n');
}

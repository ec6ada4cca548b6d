import type { Command } from 'commander';
import type { RemainingWait } from '../../gates/failure-limits/remaining-wait.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { findProtectedProduct } from '../../model/packages/never-downgraded.ts';
import {
  assessRejection,
  normalizeRejectionTarget,
  type RejectionAssessment,
  type RejectionTarget,
} from '../../model/rejected-versions/rejection-request.ts';
import {
  getKernelSeriesPackage,
  isValidRejectedPackage,
  isValidVersionPattern,
  maxRejectionReasonLength,
  type Rejection,
} from '../../model/rejected-versions/rejection.ts';
import { buildKernelRollbackRequest, formatRollbackCommand, type RollbackRequest } from '../../model/run/rollback.ts';
import { formatShortList, pluralize } from '../../model/text/format.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { wrapWithIndent } from '../../report/terminal/text-layout.ts';
import { formatRejectionTable } from '../../report/updates/rejections.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { addedRejectionOutput, liftedRejectionsOutput, rejectionListOutput } from '../json/controls.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

interface RejectOptions {
  readonly reason?: string;
  readonly machine?: string;
  readonly lift?: true;
  readonly unlisted?: true;
  readonly json?: true;
}

export function addRejectCommand(program: Command, session: CliSession): void {
  program
    .command('reject')
    .description('keep a version of a package off all machines, or list the rejected ones')
    .argument('[package]', 'a package, or a source package for everything that is built from it')
    .argument('[version]', "a version, or a pattern such as '10.1.*'")
    .option('--reason <text>', 'why the version is rejected; plans and reports show it')
    .option('--machine <machine>', 'only for this guest, node or other machine')
    .option('--unlisted', 'reject a version that no package list has yet')
    .option('--lift', 'lift the rejections of this package, of this version, or of this machine')
    .option('--json', 'print the result as JSON')
    .action(async (name: string | undefined, version: string | undefined, given: RejectOptions) => {
      assertValidArguments(name, version);
      const machine = given.machine && (await (await session.connectForRecords()).resolveRejectedMachine(given.machine));
      const options = { ...given, ...omitUndefined({ machine }) };
      const isAdding = options.lift !== true && name !== undefined;
      if (!isAdding && (options.reason !== undefined || options.unlisted === true))
        throw new CommandRefusedError('--reason and --unlisted apply only to a new rejection', '', cmd`proxroll reject PACKAGE VERSION`);
      if (options.lift === true) return lift(session, name, version, options);
      if (name === undefined) return list(session, options);
      if (version === undefined)
        throw new CommandRefusedError(
          `nothing was rejected: the version of ${name} is missing`,
          '',
          rich`to see the pending versions: ${cmd`proxroll updates`}; to reject every version: ${cmd`proxroll reject ${name} '*'`}`,
        );
      return reject(session, normalizeRejectionTarget(name, version), options);
    });
}

function assertValidArguments(name: string | undefined, version: string | undefined): void {
  const quote = (text: string) => JSON.stringify(toSingleLine(text, 100));
  if (name !== undefined && !isValidRejectedPackage(name))
    throw new CommandRefusedError(
      `${quote(name)} is not a package name`,
      'a name has only letters, digits and . + _ -',
      'name one package, without an architecture or a pattern',
    );
  if (version !== undefined && !isValidVersionPattern(version))
    throw new CommandRefusedError(
      `${quote(version)} is not a version`,
      'a version has only letters, digits and . + : ~ ^ _ -',
      "give a version such as 10.1.2-3, or a pattern such as '10.1.*'",
    );
}

async function list(session: CliSession, { machine, json }: RejectOptions): Promise<void> {
  const all = await (await session.connectForRecords()).listRejections();
  const rejections = all.filter((rejection) => machine === undefined || (rejection.machine ?? machine) === machine);
  if (json) session.printJson(rejectionListOutput, { rejections });
  else if (rejections.length === 0) session.print('No version is rejected.');
  else {
    const table = formatRejectionTable(rejections, session.textOptions().width);
    const blame = cmd`proxroll reject PACKAGE VERSION --machine ${machine ?? 'VMID'}`;
    const hasSuspects = rejections.filter(({ automatic }) => automatic === true).length > 1;
    const naming = hasSuspects ? ['To name the bad package, which releases the rest of its update:', `    ${blame}`] : [];
    session.print([...table, '', ...naming, `To lift one: ${liftUsage}`].join('\n'));
  }
}

const liftUsage = cmd`proxroll reject --lift PACKAGE [VERSION]`;

async function reject(session: CliSession, target: RejectionTarget, options: RejectOptions): Promise<void> {
  const { machine, unlisted, json } = options;
  const actions = await session.connect();
  const all = await actions.listRejections();
  const others = all.filter((other) => other.package === target.package && (other.machine === undefined || other.machine === machine));
  const request = { ...target, ...omitUndefined({ machine }) };
  const { machines, unread } = await actions.surveyVersions(request);
  // A suspect can still be named as the culprit when a newer version has replaced it in the package lists.
  const suspects = all.flatMap((other) =>
    other.automatic === true && other.package === target.package && (machine ?? other.machine) === other.machine
      ? { machine: other.machine ?? '', isNode: false, installed: [], offered: [other.version] }
      : [],
  );
  const assessment = assessRejection(
    target.version,
    others.map(({ version }) => version).filter((version) => version !== target.version),
    [...machines, ...suspects],
  );
  if (assessment.kind !== 'matched' && unlisted !== true) throw createNoMatchError(target, assessment, unread);
  const reason = toSingleLine(redactLikelySecrets(options.reason ?? ''), maxRejectionReasonLength);
  const added = await actions.reject({ ...request, reason });
  const { versions = [], installedOn = [] } = assessment.kind === 'matched' ? assessment : {};
  if (json)
    return session.printJson(addedRejectionOutput, {
      rejection: added ?? others.find((other) => other.version === target.version && other.machine === machine) ?? request,
      added: added !== undefined,
      matchedVersions: versions,
      installedOn: installedOn.map((host) => host.machine),
    });
  const where = machine === undefined ? 'all machines' : machine;
  const sentences = [
    `${target.package} ${target.version} ${added === undefined ? 'was already' : 'is now'} rejected on ${where}.`,
    ...describeConsequences(target, assessment),
    'Only proxroll knows this: apt, dnf or apk would still install it if you run them yourself.',
  ];
  session.print(sentences.flatMap((sentence) => wrapWithIndent('', sentence, session.textOptions().width)).join('\n'));
  const node = installedOn.find(({ isNode }) => isNode)?.machine;
  if (node !== undefined && findProtectedProduct(target.package) === undefined)
    session.print(`To roll it back on a node: ${formatRollbackCommand(buildRollbackRequest(node, target))}`);
  const version = /[*~^]/.test(target.version) ? `'${target.version}'` : target.version;
  const scope = machine === undefined ? '' : ` --machine ${machine}`;
  if (getKernelSeriesPackage(target.package) !== undefined && target.version.includes('*'))
    session.print(
      `This does not cover the next kernel series. To keep that away too:\n    proxroll reject proxmox-default-kernel '*'${scope}`,
    );
  session.print(`To lift it: proxroll reject --lift ${target.package} ${version}${scope}`);
}

/** A pattern may match several kernels, so the rollback then chooses among the rejected ones. */
function buildRollbackRequest(node: string, { package: name, version }: RejectionTarget): RollbackRequest {
  if (getKernelSeriesPackage(name) === undefined) return { node, package: name };
  return /^\d+\.\d+\.\d+-\d+$/.test(version) ? buildKernelRollbackRequest(node, `${version}-pve`) : { node };
}

function describeConsequences({ version }: RejectionTarget, assessment: RejectionAssessment): readonly string[] {
  if (assessment.kind !== 'matched') return ['No package list has it yet.'];
  const { versions, installedOn, fallbacks } = assessment;
  return [
    ...(version.includes('*') ? [`That matches ${formatShortList(versions)}, and any later version that fits.`] : []),
    ...(fallbacks.length === 0
      ? []
      : [`A run installs ${formatShortList(fallbacks)} instead. If that has the same fault, reject it too, or use a pattern.`]),
    ...(installedOn.length === 0 ? [] : [`It stays installed on ${formatShortList(installedOn.map(({ machine }) => machine))}.`]),
  ];
}

function createNoMatchError(
  { package: name, version }: RejectionTarget,
  assessment: Exclude<RejectionAssessment, { kind: 'matched' }>,
  unread: readonly string[],
): CommandRefusedError {
  const isUnknown = assessment.kind === 'unknown-package';
  return new CommandRefusedError(
    `nothing was rejected: ${isUnknown ? `no machine knows a package ${name}` : `no version of ${name} matches ${version}`}`,
    [
      ...(isUnknown ? [] : [`known versions: ${formatShortList(assessment.versions)}`]),
      ...(unread.length === 0 ? [] : [`could not ask ${formatShortList(unread)}`]),
    ].join('; '),
    'check the spelling; if it is too new for the package lists, repeat the command with --unlisted',
  );
}

async function lift(session: CliSession, name: string | undefined, version: string | undefined, options: RejectOptions): Promise<void> {
  const { machine, json } = options;
  if (name === undefined && machine === undefined)
    throw new CommandRefusedError('nothing was lifted: name a package or a machine', '', liftUsage);
  const target = name === undefined ? undefined : normalizeRejectionTarget(name, version ?? '');
  const isMeant = (rejection: Rejection) =>
    (target === undefined || rejection.package === target.package) &&
    (version === undefined || rejection.version === target?.version) &&
    (machine === undefined || rejection.machine === machine);
  const actions = await session.connect();
  const before = await actions.listRejections();
  const lifted = await actions.liftRejections(isMeant);
  const remaining = before.filter((rejection) => rejection.package === target?.package && !isMeant(rejection));
  const describe = (rejections: readonly Rejection[]) =>
    formatShortList(rejections.map((one) => `${one.package} ${one.version}${one.machine === undefined ? '' : ` on ${one.machine}`}`));
  const stillRejected = remaining.length === 0 ? '' : `still rejected: ${describe(remaining)}`;
  if (lifted.length === 0)
    throw new CommandRefusedError(
      'nothing was lifted: there is no such rejection',
      stillRejected,
      rich`see them with: ${cmd`proxroll reject`}`,
    );
  if (json) return session.printJson(liftedRejectionsOutput, { lifted });
  session.print(`Lifted ${pluralize(lifted.length, 'rejection')}: ${describe(lifted)}${stillRejected && `; ${stillRejected}`}.`);
  if (machine === undefined) return;
  const hasOthers = before.some((rejection) => rejection.automatic === true && rejection.machine !== machine);
  const wait = hasOthers ? await actions.findRemainingWait(machine, lifted) : undefined;
  if (wait === undefined) session.print('The next run can install that. Until then, status may still show its old advice.');
  else session.print(formatRemainingWait(wait, session.textOptions().width));
}

function formatRemainingWait({ title, others, sparesAutomaticRollback }: RemainingWait, width: number): string {
  const consequence = sparesAutomaticRollback
    ? `The next run installs it only if ${title} has an automatic rollback.`
    : `Runs therefore keep it from ${title} too.`;
  const text = `Some or all of that is still rejected on ${formatShortList(others.map((other) => other.title))}. ${consequence}`;
  return [
    ...wrapWithIndent('', text, width),
    'To lift that too, and let runs install it there as well:',
    ...others.map((other) => `    ${cmd`proxroll reject --lift --machine ${other.guest?.vmid ?? posixQuote(other.title)}`}`),
  ].join('\n');
}

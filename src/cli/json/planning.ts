/** Describes the JSON of the commands that check and plan. */
import type { PackageChangeWithChangelog } from '../../model/plan/package-changes.ts';
import type { PlanDifference } from '../../model/plan/plan-digest.ts';
import type { Plan, SkippedMachine } from '../../model/plan/plan.ts';
import type { PlannedInterruption } from '../../model/plan/planned-interruptions.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { ReleaseAssessment } from '../../stages/pve/release-upgrade/assess.ts';
import type { ApprovalWithdrawal } from '../withdraw-approval.ts';
import { findingsField } from './findings.ts';
import { boolean, list, named, number, object, oneOf, optional, text, texts, type Fields, internalField } from './json-type.ts';
import { machineTitle } from './machines.ts';
import { packageChangeFields, queryResult } from './packages.ts';
import { plan, skippedMachines, targetsField, plannedInterruptions } from './plan.ts';

interface CheckResult {
  readonly blocked: boolean;
  readonly findings: readonly Finding[];
}

const checkFields: Fields<CheckResult> = { blocked: [boolean, 'True if a finding prevents the work.'], findings: findingsField };

type NodeUpgrade = ReleaseAssessment['sequence'][number];

const upgradeStep = object<NodeUpgrade['steps'][number]>({
  where: [text, 'The node or guest on which to type the command, as root.', { as: 'node' }],
  description: [text, 'What the command does.'],
  command: [text, 'One shell command.'],
});

const nodeUpgrade = object<NodeUpgrade>({
  node: [text, "The node's name, or the guest's title."],
  phase: [
    oneOf('not-started', 'drained', 'sources-switched', 'upgrading', 'upgraded', 'rebooted', 'done', 'unknown'),
    'How far its upgrade has got.',
  ],
  repositories: [texts, 'The repositories that it has after the steps.'],
  steps: [list(upgradeStep), 'What to do on it.'],
});

export const checkOutput = named(
  'Check',
  'Whether a run, or the upgrade to the next release, can start.',
  object<CheckResult & Partial<ReleaseAssessment> & Pick<Plan, 'targets'> & { readonly canReboot?: boolean }>({
    identities: internalField,
    ...checkFields,
    targets: targetsField,
    canReboot: [
      optional(boolean),
      'Whether the nodes could reboot. It is missing during a run, and if the plan already reboots all that it may.',
    ],
    sequence: [optional(list(nodeUpgrade)), 'With `--release`: the nodes that remain, in their order, or the one guest.'],
  }),
);

const { origin: _origin, ...changeFields } = packageChangeFields;

const changeWithChangelog = object<PackageChangeWithChangelog>({
  ...changeFields,
  security: [boolean, 'True for a security update.'],
  nodes: [texts, 'The machines that get it.'],
  changelog: [queryResult(text, 'The new entries.'), "The package's changelog."],
});

export const planOutput = named(
  'PlanResult',
  'The plan of the next run.',
  object<
    CheckResult & {
      readonly digest: string;
      readonly plan: Plan;
      readonly interruptions: readonly PlannedInterruption[];
      readonly changes?: readonly PackageChangeWithChangelog[];
    }
  >({
    digest: [text, "The plan's digest, for `run --plan` and `approve`."],
    ...checkFields,
    plan: [plan, 'What the run would do.'],
    interruptions: [plannedInterruptions, 'What the run would interrupt, in the order of its turns.'],
    changes: [optional(list(changeWithChangelog)), 'With `--changes`: the updates and their changelogs.'],
  }),
);

export const planDifferencesOutput = list(
  named(
    'PlanDifference',
    'Something that only one of two plans contains.',
    object<PlanDifference>({
      change: [oneOf('gone', 'new'), '`gone` if it is only in the first plan, `new` if only in the second.'],
      about: [machineTitle, 'The machine, or `order`.', { as: 'subject' }],
      what: [text, 'The difference in words.', { as: 'description' }],
      exactly: [optional(text), 'The same with exact values.', { as: 'exactDescription' }],
    }),
  ),
);

export const skipReasonsOutput = named(
  'SkipReasons',
  'Why machines are skipped.',
  object<{ readonly reasons: readonly SkippedMachine[] }>({ reasons: [skippedMachines, 'One entry for each reason.'] }),
);

export const approvalOutput = named(
  'Approval',
  'The approval for the next scheduled run.',
  object<{ readonly approved: boolean; readonly digest?: string; readonly nextRunAtMs?: number } & Partial<ApprovalWithdrawal>>({
    approved: [boolean, 'False after `--withdraw`.'],
    withdrawn: [optional(texts), 'With `--withdraw`: the schedules that had an approval. The top-level one is called `default`.'],
    usedByRun: [optional(text), 'With `--withdraw`: the unfinished run that has already used its approval, and can still continue.'],
    digest: [optional(text), "The approved plan's digest."],
    nextRunAtMs: [optional(number), 'When the run starts that it applies to.'],
  }),
);

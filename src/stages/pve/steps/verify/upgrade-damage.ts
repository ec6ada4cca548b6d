/** Looks for damage that particular packages can do to a node while all its services keep running. */
import { tryQuery } from '../../../../clients/core/query.ts';
import { storageStatesQuery } from '../../../../clients/proxmox/storage-status.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { RecoveryProblem } from '../../../../gates/admission/acceptable-findings.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { mapQueryResult, type QueryResult } from '../../../../model/query-result.ts';
import { scriptSyntaxErrorQuery, webInterfaceScripts } from '../../clients/web-interface.ts';
import type { StorageStatesByNode } from '../../discovery/nodes/node-health.ts';
import { withAddedPackages } from '../../../../engine/turns/machine-changes.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The scripts that were found valid, as `NODE:PATH`. They are too large to be read at every poll. */
    validScripts?: Set<string>;
  }
}

/** Proxmox VE's storage library, and third-party plugins such as linstor-proxmox. */
const storagePackagePattern = /storage|-proxmox(-|$)/;

export interface UpgradeDamage {
  readonly problems: readonly RecoveryProblem[];
  readonly advice?: RichText;
}

function listUpgradedPackages(node: string, context: RunContext): readonly string[] {
  const upgrade = context.state().steps.get(buildNodeStepId(node, 'upgrade'))?.step;
  return upgrade?.kind === 'upgrade' ? withAddedPackages(upgrade.set, node, context.state()).changes.map(({ name }) => name) : [];
}

/**
 * Asks a node for its storages if it got new storage code without a reboot, because its last status broadcast may be older than that.
 *
 * @returns `undefined` if the cluster's status is enough.
 */
export async function readStoragesAfterUpgrade(node: string, context: RunContext): Promise<QueryResult<StorageStatesByNode> | undefined> {
  const hasNewStorageCode = listUpgradedPackages(node, context).some((name) => storagePackagePattern.test(name));
  if (!hasNewStorageCode || context.state().steps.has(buildNodeStepId(node, 'reboot'))) return undefined;
  return mapQueryResult(await tryQuery(getHostShell(context, node), storageStatesQuery), (states) => new Map([[node, states]]));
}

export async function checkWebInterface(node: string, context: RunContext): Promise<UpgradeDamage> {
  const packages = listUpgradedPackages(node, context);
  const valid = (context.perRun.validScripts ??= new Set());
  const due = webInterfaceScripts.filter((script) => packages.includes(script.package) && !valid.has(`${node}:${script.path}`));
  const results = await Promise.all(
    due.map(async (script) => ({ ...script, error: await tryQuery(getHostShell(context, node), scriptSyntaxErrorQuery(script.path)) })),
  );
  const problems: RecoveryProblem[] = [];
  const broken: string[] = [];
  for (const { package: name, path, error } of results) {
    if (!error.known) problems.push({ headline: error.why });
    else if (error.value === undefined) valid.add(`${node}:${path}`);
    else {
      broken.push(name);
      problems.push({
        headline: `the web interface of ${node} cannot load: ${path} has a syntax error (${error.value})`,
        key: { kind: 'web-interface', names: [name] },
      });
    }
  }
  if (broken.length === 0) return { problems };
  const advice = rich`remove the hook in /etc/apt/apt.conf.d that patches the file, on every node; on ${node}: ${cmd`apt reinstall ${broken.join(' ')}`}; then: ${cmd`proxroll resume`}`;
  return { problems, advice };
}

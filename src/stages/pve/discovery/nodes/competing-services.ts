/** Collects what a node has of the other tools that move guests or reboot nodes: ProxLB and ProxPatch. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQueryList, tryQuery } from '../../../../clients/core/query.ts';
import type { HostFacts } from '../../../../model/cluster/node.ts';
import type { ProxpatchFacts } from '../../../../model/cluster/proxpatch.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { proxpatchConfigQuery, type CompetingServices } from '../../clients/proxpatch.ts';

type ProxpatchFile = ProxpatchFacts['config'];

/**
 * Reads the configuration file of ProxPatch on the local node, where an administrator may have removed that package before installing
 * proxroll. No command is sent to any other node.
 */
export async function readLocalProxpatchFile(target: HostShell): Promise<QueryResult<ProxpatchFile> | undefined> {
  return target.host.own === true ? tryQuery(target, proxpatchConfigQuery()) : undefined;
}

/** Builds the facts from the state of the services. Where ProxPatch is installed, the file that its service uses is read as well. */
export async function readCompetingServiceFacts(
  target: HostShell,
  services: QueryResult<CompetingServices>,
  localFile: QueryResult<ProxpatchFile> | undefined,
): Promise<Pick<HostFacts, 'proxlb' | 'proxpatch'>> {
  if (!services.known) return { proxlb: services, proxpatch: services };
  const { isProxlbActive, proxpatch } = services.value;
  const proxlb = knownValue(isProxlbActive);
  if (proxpatch === undefined) {
    // A failed read is not worth reporting on a node that has no other sign of ProxPatch.
    const config = localFile?.known === true ? localFile.value : undefined;
    return config === undefined ? { proxlb } : { proxlb, proxpatch: knownValue({ service: 'off', config }) };
  }
  const [file] = await runQueryList(target, [proxpatchConfigQuery(proxpatch.configPath)]);
  return { proxlb, proxpatch: knownValue({ service: proxpatch.service, ...omitUndefined({ config: file.known ? file.value : file }) }) };
}

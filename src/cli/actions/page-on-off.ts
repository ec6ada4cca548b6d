/** Turns the page in the browser on and off on this node. */
import type { HostShell } from '../../clients/core/command.ts';
import { CommandFailedError } from '../../clients/core/command.ts';
import { firewallEnabledQuery, hasManagementIpSetQuery, firewallLocalNetworkQuery } from '../../clients/proxmox/firewall.ts';
import { webUiStateQuery, enableWebUi, disableWebUi } from '../../clients/linux/proxroll-units.ts';
import { readClusterMembers } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { getWebUiUrl, webUiPort, buildProxmoxWebUrl } from '../../model/network/address.ts';
import { HttpRequestError, type Http } from '../../ports/http.ts';
import { resolveHostnameQuery } from '../../stages/pve/clients/boot/next-boot.ts';
import type { PageStatus } from '../interfaces.ts';
import { CommandRefusedError } from '../errors.ts';

/** Its first start reads the program from the disk. */
const pageStartTimeoutMs = 60_000;

/** @param set `web_address` of the configuration */
export async function readPageStatus(own: HostShell, set: string): Promise<PageStatus> {
  return { state: await runQuery(own, webUiStateQuery), address: getWebUiUrl(await resolveProxmoxUrl(own, set)) };
}

/** Idempotent. @throws CommandRefusedError when it does not work; then it is off */
export async function turnPageOn(own: HostShell, http: Http, set: string): Promise<PageStatus> {
  const next = 'look at: journalctl -b -u "proxroll-page*"; then call the same command again';
  try {
    await enableWebUi(own);
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await disableWebUi(own);
    throw new CommandRefusedError(
      'the page was not turned on',
      error.message,
      `see whether another program has port ${webUiPort}: ss -ltnp; ${next}`,
    );
  }
  const silence = await probePage(http, `https://127.0.0.1:${webUiPort}`);
  if (silence !== undefined) {
    await disableWebUi(own);
    throw new CommandRefusedError('the page does not answer, so it was turned off again', silence, next);
  }
  const [facts, rule] = await Promise.all([readPageStatus(own, set), suggestFirewallRule(own)]);
  return { ...facts, ...omitUndefined({ rule, silence: await probePage(http, facts.address) }) };
}

/** Returns the command that admits to the page whom the firewall admits to the web interface, or nothing if the firewall is off. */
async function suggestFirewallRule(own: HostShell): Promise<string | undefined> {
  if (!valueOrDefault(await tryQuery(own, firewallEnabledQuery), false)) return undefined;
  const [{ ownNode }, hasManagementSet] = await Promise.all([readClusterMembers(own), tryQuery(own, hasManagementIpSetQuery)]);
  // The firewall adds the local network to the set by itself. Proxmox VE rejects the placeholder, so pasting it opens nothing.
  const source = valueOrDefault(hasManagementSet, false)
    ? '+management'
    : valueOrDefault(await tryQuery(own, firewallLocalNetworkQuery), 'YOUR_NETWORK');
  return `pvesh create /nodes/${ownNode}/firewall/rules --type in --action ACCEPT --source ${source} --proto tcp --dport ${webUiPort} --enable 1`;
}

async function resolveProxmoxUrl(own: HostShell, set: string): Promise<string> {
  if (set !== 'auto') return set;
  const members = await readClusterMembers(own);
  const { ownNode } = members;
  const address = members.kind === 'lone' ? undefined : members.nodes.find(({ name }) => name === ownNode)?.address;
  return buildProxmoxWebUrl(ownNode, address, await tryQuery(own, resolveHostnameQuery(ownNode)));
}

/** Without a login there is an answer too. @returns why there was none */
async function probePage(http: Http, origin: string): Promise<string | undefined> {
  try {
    const { status } = await http.send({
      method: 'GET',
      url: `${origin}/`,
      deadlineMs: pageStartTimeoutMs,
      effect: 'reads',
      anyCertificate: true,
    });
    return status === 401 ? undefined : `${origin} answered with status ${status}`;
  } catch (error) {
    if (error instanceof HttpRequestError) return error.message;
    throw error;
  }
}

/** Turns the web page on and off on this node. */
import type { HostShell } from '../../../clients/core/command.ts';
import { CommandFailedError } from '../../../clients/core/command.ts';
import { firewallEnabledQuery, hasManagementIpSetQuery, firewallLocalNetworkQuery } from '../../../clients/proxmox/firewall.ts';
import { webUiStateQuery, enableWebUi, disableWebUi } from '../../../clients/linux/systemd/proxroll-units.ts';
import { readClusterMembers } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getWebUiUrl, webUiPort } from '../../../model/network/address.ts';
import { HttpRequestError, type HttpClient } from '../../../ports/http.ts';
import { readProxmoxUrl } from '../proxmox-url.ts';
import type { WebUiStatus } from '../../interfaces.ts';
import { CommandRefusedError } from '../../errors/errors.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** The web UI gets this long to respond, because its first start can be slow while the program is read from disk. */
const pageStartTimeoutMs = 60_000;

/**
 * Returns whether the web UI is enabled, and its URL.
 *
 * @param configuredUrl The `web_address` setting.
 */
export async function readWebUiStatus(localShell: HostShell, configuredUrl: string): Promise<WebUiStatus> {
  return { state: await runQuery(localShell, webUiStateQuery), address: getWebUiUrl(await readProxmoxUrl(localShell, configuredUrl)) };
}

/**
 * Enables the web UI and verifies that it responds. It is safe to call this if the web UI is already enabled.
 *
 * @throws CommandRefusedError if the web UI does not work, after disabling it again.
 */
export async function enableAndVerifyWebUi(localShell: HostShell, http: HttpClient, configuredUrl: string): Promise<WebUiStatus> {
  const next = rich`check the log: ${cmd`journalctl -b -u "proxroll-page*"`}; then repeat the command`;
  try {
    await enableWebUi(localShell);
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await disableWebUi(localShell);
    throw new CommandRefusedError(
      'the web UI could not be enabled',
      error.message,
      rich`check whether another program uses port ${webUiPort}: ${cmd`ss -ltnp`}; ${next}`,
    );
  }
  const failure = await probePage(http, `https://127.0.0.1:${webUiPort}`);
  if (failure !== undefined) {
    await disableWebUi(localShell);
    throw new CommandRefusedError('the web UI did not respond, so it was disabled again', failure, next);
  }
  const [facts, rule] = await Promise.all([readWebUiStatus(localShell, configuredUrl), suggestFirewallRule(localShell)]);
  return { ...facts, ...omitUndefined({ rule, silence: await probePage(http, facts.address) }) };
}

/**
 * Returns a command that allows access to the web UI from the same networks as the Proxmox VE web interface, or `undefined` if the firewall
 * is off.
 */
async function suggestFirewallRule(localShell: HostShell): Promise<string | undefined> {
  if (!valueOrDefault(await tryQuery(localShell, firewallEnabledQuery), false)) return undefined;
  const [{ ownNode }, hasManagementSet] = await Promise.all([
    readClusterMembers(localShell),
    tryQuery(localShell, hasManagementIpSetQuery),
  ]);
  // The `management` IP set is preferred, and the firewall automatically includes the local network in it. Without that set, the local
  // network is used. If that network is unknown, the rule contains the placeholder YOUR_NETWORK, which Proxmox VE rejects, so that pasting
  // the rule unchanged is harmless.
  const source = valueOrDefault(hasManagementSet, false)
    ? '+management'
    : valueOrDefault(await tryQuery(localShell, firewallLocalNetworkQuery), 'YOUR_NETWORK');
  return `pvesh create /nodes/${ownNode}/firewall/rules --type in --action ACCEPT --source ${posixQuote(source)} --proto tcp --dport ${webUiPort} --enable 1`;
}

/**
 * Returns why the web UI does not respond, or `undefined` if it works. A working web UI responds with 401, because this request has no
 * credentials.
 */
async function probePage(http: HttpClient, origin: string): Promise<string | undefined> {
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

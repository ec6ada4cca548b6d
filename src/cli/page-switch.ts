/** Turns the page in the browser on and off on this node. */
import type { At } from '../clients/at.ts';
import { CommandFailed } from '../clients/at.ts';
import { firewallEnabledQuery, hasManagementSetQuery, localNetworkQuery } from '../clients/firewall.ts';
import { pageStateQuery, startPage, stopPage } from '../clients/service.ts';
import { askMembers } from '../clients/pmxcfs.ts';
import { ask, attempt } from '../clients/query.ts';
import { defined } from '../model/defined.ts';
import { valueOr } from '../model/reading.ts';
import { pageAddressOf, pagePort, webAddressAt } from '../model/address.ts';
import { HttpFailure, type Http } from '../ports/http.ts';
import { addressesOfNameQuery } from '../stages/pve/tools/next-boot.ts';
import type { PageFacts } from './actions.ts';
import { Refused } from './refused.ts';

/** Its first start reads the program from the disk. */
const startMs = 60_000;

/** @param set `web_address` of the configuration */
export async function pageFacts(own: At, set: string): Promise<PageFacts> {
  return { state: await ask(own, pageStateQuery), address: pageAddressOf(await webAddress(own, set)) };
}

/** Idempotent. @throws Refused when it does not work; then it is off */
export async function turnPageOn(own: At, http: Http, set: string): Promise<PageFacts> {
  const next = 'look at: journalctl -b -u "proxroll-page*"; then call the same command again';
  try {
    await startPage(own);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    await stopPage(own);
    throw new Refused('the page was not turned on', error.message, `see whether another program has port ${pagePort}: ss -ltnp; ${next}`);
  }
  const silence = await silenceAt(http, `https://127.0.0.1:${pagePort}`);
  if (silence !== undefined) {
    await stopPage(own);
    throw new Refused('the page does not answer, so it was turned off again', silence, next);
  }
  const [facts, rule] = await Promise.all([pageFacts(own, set), suggestFirewallRule(own)]);
  return { ...facts, ...defined({ rule, silence: await silenceAt(http, facts.address) }) };
}

/** Returns the command that admits to the page whom the firewall admits to the web interface, or nothing if the firewall is off. */
async function suggestFirewallRule(own: At): Promise<string | undefined> {
  if (!valueOr(await attempt(own, firewallEnabledQuery), false)) return undefined;
  const [{ ownNode }, hasManagementSet] = await Promise.all([askMembers(own), attempt(own, hasManagementSetQuery)]);
  // The firewall adds the local network to the set by itself. Proxmox VE rejects the placeholder, so pasting it opens nothing.
  const source = valueOr(hasManagementSet, false) ? '+management' : valueOr(await attempt(own, localNetworkQuery), 'YOUR_NETWORK');
  return `pvesh create /nodes/${ownNode}/firewall/rules --type in --action ACCEPT --source ${source} --proto tcp --dport ${pagePort} --enable 1`;
}

async function webAddress(own: At, set: string): Promise<string> {
  if (set !== 'auto') return set;
  const members = await askMembers(own);
  const { ownNode } = members;
  const address = members.kind === 'lone' ? undefined : members.nodes.find(({ name }) => name === ownNode)?.address;
  return webAddressAt(ownNode, address, await attempt(own, addressesOfNameQuery(ownNode)));
}

/** Without a login there is an answer too. @returns why there was none */
async function silenceAt(http: Http, origin: string): Promise<string | undefined> {
  try {
    const { status } = await http.send({ method: 'GET', url: `${origin}/`, deadlineMs: startMs, effect: 'reads', anyCertificate: true });
    return status === 401 ? undefined : `${origin} answered with status ${status}`;
  } catch (error) {
    if (error instanceof HttpFailure) return error.message;
    throw error;
  }
}

/** Compares what a machine's web, mail and name servers reply before and after its update. */
import type { HostShell } from '../../../clients/core/command.ts';
import { errorToUnknownQueryResult, runQueryList, tryQuery } from '../../../clients/core/query.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { noReply, serverReplyQuery, type ServerQuestion } from '../clients/server-reply.ts';
import { dockerProxy, listPublishedServers, listServersToAsk, recogniseServers, type RecognisedServer } from './known-servers.ts';
import type { MachineHealthBaseline } from './recorded-baseline.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { publishedPortsQuery } from '../clients/published-ports.ts';

/** The later limit is longer, so that a server that is always slow does not seem to have fallen silent. */
const timeoutsS = { before: 4, after: 10 };

/** From best to worst: served, asked to log in, and declined. Anything else is a failure. */
const grades = [/^([123]\d\d|OK|NOERROR|NXDOMAIN)$/, /^40[17]$/, /^(4\d\d|REFUSED)$/];

function gradeReply(reply: string): number {
  const grade = grades.findIndex((pattern) => pattern.test(reply));
  return grade === -1 ? grades.length : grade;
}

/** The list `replies` has entries such as `http 80 200`. */
function buildKey({ protocol, port }: ServerQuestion): string {
  return `${protocol} ${port} `;
}

/** A reply is `undefined` if the question could not be put. That is never an error, which would count against the update. */
async function askServers(
  hostShell: HostShell,
  servers: readonly ServerQuestion[],
  timeoutS: number,
): Promise<readonly (string | undefined)[]> {
  const queries = servers.map((server) => serverReplyQuery(server, timeoutS));
  const results = await runQueryList(hostShell, queries).catch((error: unknown) => queries.map(() => errorToUnknownQueryResult(error)));
  return results.map((result) => (result.known ? result.value : undefined));
}

/** A server that already fails is left out, and so is not asked again. */
export async function observeBaselineReplies(hostShell: HostShell, baseline: MachineHealthBaseline): Promise<MachineHealthBaseline> {
  const servers = listServersToAsk(baseline);
  const found = await askServers(hostShell, servers, timeoutsS.before);
  const replies = servers.flatMap((server, index) => {
    const reply = found[index] ?? noReply;
    return gradeReply(reply) < grades.length ? `${buildKey(server)}${reply}` : [];
  });
  return replies.length === 0 ? {} : { replies };
}

/** Asks only the ports that a recognised program still holds. The comparison of ports reports those that have closed. */
export async function observeWorseReplies(
  hostShell: HostShell,
  { replies = [], published = [] }: MachineHealthBaseline,
  now: MachineHealthBaseline,
): Promise<readonly string[]> {
  const servers = recogniseServers({ ...now, published }).flatMap((server) => {
    const key = buildKey(server);
    const before = replies.find((entry) => entry.startsWith(key))?.slice(key.length);
    return before === undefined ? [] : { ...server, before };
  });
  const found = await askServers(hostShell, servers, timeoutsS.after);
  return servers.flatMap((server, index) => describeWorseReply(server, server.before, found[index]) ?? []);
}

function describeWorseReply({ program, protocol, port }: RecognisedServer, before: string, now: string | undefined): string | undefined {
  const subject = `${program} on port ${port}`;
  if (now === undefined) return `${subject} can no longer be probed`;
  if (gradeReply(now) <= gradeReply(before)) return undefined;
  if (now === noReply) return `${subject} no longer answers`;
  return `${subject} answers with ${protocol.startsWith('http') ? 'HTTP status ' : ''}${now} instead of ${before}`;
}

async function observePublishedServers(hostShell: HostShell): Promise<MachineHealthBaseline> {
  return { published: listPublishedServers(valueOrDefault(await tryQuery(hostShell, publishedPortsQuery), [])) };
}

function mayProbe(step: MachineStep, context: RunContext): boolean {
  return getPlannedSettings(step, context).probes !== false;
}

export async function readBaselineReplies(
  step: MachineStep,
  baseline: MachineHealthBaseline,
  context: RunContext,
): Promise<MachineHealthBaseline> {
  if (!mayProbe(step, context)) return {};
  const hostShell = getHostShell(context, step.machine);
  const docker = baseline['programs']?.includes(dockerProxy) === true ? await observePublishedServers(hostShell) : {};
  return { ...docker, ...(await observeBaselineReplies(hostShell, { ...baseline, ...docker })) };
}

export async function readWorseReplies(
  step: MachineStep,
  baseline: MachineHealthBaseline,
  now: MachineHealthBaseline,
  context: RunContext,
): Promise<readonly string[]> {
  return mayProbe(step, context) ? observeWorseReplies(getHostShell(context, step.machine), baseline, now) : [];
}

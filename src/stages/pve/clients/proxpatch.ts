/** Detects ProxPatch and reads its configuration file. Source: its systemd unit and its configuration type in version 0.1.4. */
import { parse } from 'yaml';
import { z } from 'zod';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, listProgramStderrLines, rawQuery, textQuery, type Query } from '../../../clients/core/query.ts';
import { parseUnitProperties } from '../../../clients/linux/systemd/systemd.ts';
import type { ProxpatchConfig, ProxpatchFacts } from '../../../model/cluster/proxpatch.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import { proxlbUnit, runningUnitStatePattern } from './proxlb.ts';

export interface CompetingServices {
  readonly isProxlbActive: boolean;
  /** This is missing if ProxPatch is not installed. `configPath` is the file that its unit passes with `-c`. */
  readonly proxpatch?: { readonly service: ProxpatchFacts['service']; readonly configPath?: string };
}

/**
 * Reads the state of the ProxLB and ProxPatch services with a single command. systemd prints one block for each unit, in the order
 * requested, even for a unit that does not exist.
 */
export const competingServicesQuery: Query<CompetingServices> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    'systemctl',
    'show',
    proxlbUnit,
    'proxpatch.service',
    '--property=LoadState,ActiveState,UnitFileState,ExecStart',
  ),
  (text, source) => {
    const [proxlb, proxpatch] = text.trim().split('\n\n', 2).map(parseUnitProperties);
    if (proxlb?.['ActiveState'] === undefined || proxpatch?.['ActiveState'] === undefined)
      throw createUnparsableOutputError(source, 'ActiveState', text);
    const isProxlbActive = runningUnitStatePattern.test(proxlb['ActiveState']);
    // A service keeps running after its unit file was removed or masked, so the active state is checked first.
    const isActive = runningUnitStatePattern.test(proxpatch['ActiveState']);
    if (!isActive && proxpatch['LoadState'] === 'not-found') return { isProxlbActive };
    const service = isActive ? 'active' : proxpatch['UnitFileState']?.startsWith('enabled') === true ? 'enabled' : 'off';
    const configPath = / (?:-c ?|--config[ =])(\/[\w./+-]{1,200}) /.exec(proxpatch['ExecStart'] ?? '')?.[1];
    return { isProxlbActive, proxpatch: { service, ...omitUndefined({ configPath }) } };
  },
);

/** The documentation of ProxPatch names both of these files. */
const defaultConfigPaths = ['/etc/proxpatch/proxpatch.yaml', '/etc/proxpatch/config.yaml'];

/** A real file has a few lines. A larger one is not parsed, because its end may have been cut off. */
const maxConfigBytes = 8192;

/**
 * Reads the configuration file of ProxPatch, which yields `undefined` if there is none. `head -v` prints the name of each file that it
 * finds, and exits with 1 if a file is missing.
 *
 * @param configPath The file that the service uses. It takes precedence over the default locations.
 */
export function proxpatchConfigQuery(configPath?: string): Query<QueryResult<ProxpatchConfig> | undefined> {
  const paths = [...new Set([...(configPath === undefined ? [] : [configPath]), ...defaultConfigPaths])];
  const command = readOnlyCommand(commandTimeoutsMs.file, 'head', '-v', '-c', `${maxConfigBytes}`, '--', ...paths);
  return rawQuery(command, (result, _source, fail) => {
    const errors = listProgramStderrLines(result, 'head');
    if (result.exitCode > 1 || errors.some((line) => !line.includes('No such file or directory'))) throw fail();
    const [, path = '', text = ''] = result.stdout.split(/^==> (.*) <==\n/m, 3);
    return paths.includes(path) ? parseConfigFile(path, text) : undefined;
  });
}

/** The values are printed as lines to paste, so the user must be a valid name. Other keys are ignored, as they are by ProxPatch. */
const configSchema = z.object({
  ssh_user: z
    .string()
    .regex(/^[a-z_][a-z0-9_-]{0,31}$/)
    .default('root'),
  deactivate_proxlb: z.stringbool().default(false),
  excluded_nodes: z.union([z.array(z.string()), z.literal('').transform(() => [])]).default([]),
});

function parseConfigFile(path: string, text: string): QueryResult<ProxpatchConfig> {
  if (Buffer.byteLength(text) >= maxConfigBytes) return unknownValue(`${path} is too large`);
  let content: unknown;
  try {
    // The failsafe schema reads every value as text, so that a node called `01` keeps its name.
    content = parse(text, { schema: 'failsafe', logLevel: 'error', prettyErrors: false, maxAliasCount: 10 });
  } catch {
    // The parser's message is dropped, because it may quote the file.
    return unknownValue(`${path} is not valid YAML`);
  }
  const parsed = configSchema.safeParse(content ?? {});
  if (!parsed.success) return unknownValue(`${path} has an invalid ${String(parsed.error.issues[0]?.path[0] ?? 'structure')}`);
  const { ssh_user: user, deactivate_proxlb: deactivateProxlb, excluded_nodes: names } = parsed.data;
  const excludedNodes = names.filter((name) => /^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/.test(name));
  return knownValue({ path, ...(user === 'root' ? {} : { user }), deactivateProxlb, excludedNodes });
}

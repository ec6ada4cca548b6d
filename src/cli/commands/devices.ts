import type { Command } from 'commander';
import { listUnifiControllers } from '../../config/machine-settings.ts';
import { formatDeviceUpdateTable } from '../../report/plan/pending-updates.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { deviceListOutput } from '../json/inventory.ts';

export function addUnifiDevicesCliCommand(program: Command, session: CliSession): void {
  program
    .command('devices')
    .description('list UniFi devices, and print the configuration lines that enable updates')
    .argument('[name]', 'list only the devices of this controller (as named under machines in the configuration)')
    .option('--json', 'print the result as JSON')
    .action(async (name: string | undefined, { json }: { json?: true }) => {
      const controllers = listUnifiControllers(await session.config()).map(([controllerName]) => controllerName);
      if (controllers.length === 0 || (name !== undefined && !controllers.includes(name)))
        throw new CommandRefusedError(
          name === undefined
            ? 'there is no UniFi controller in the configuration'
            : `there is no UniFi controller ${name} in the configuration`,
          controllers.length === 0 ? '' : `known: ${controllers.join(', ')}`,
          'add it to the configuration first, for example: machines: { network: { kind: unifi, host: 192.0.2.1, key: { file: /etc/proxroll/unifi } } }',
        );
      const { devices, silent: unreachable } = await (await session.connect()).devices(name);
      if (json) session.printJson(deviceListOutput, { devices, silent: unreachable });
      else session.print(formatDeviceUpdateTable(devices, unreachable, session.textOptions()));
    });
}

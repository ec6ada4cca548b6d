/** Starts a service or a container that exists and has stopped. */
import { isOpenrcService } from '../../model/health/started-by-hand.ts';
import { getSupervisedProgramName, isSupervisedProgram } from '../../model/health/supervised-programs.ts';
import { parseUserServiceName, type Workload } from '../../model/health/workload.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { assertNotCliOption, commandTimeoutsMs, mutatingCommand } from '../core/command.ts';
import { buildSystemctlArgv } from './systemd/unit-facts.ts';

export function startWorkloadCommand(workload: Workload): ShellCommand {
  const { kind, engine = 'docker' } = workload;
  const name = assertNotCliOption(workload.name);
  const timeoutMs = commandTimeoutsMs.systemdStop;
  if (kind === 'container') return mutatingCommand(timeoutMs, engine, 'start', name);
  if (isSupervisedProgram(name)) return mutatingCommand(timeoutMs, 'supervisorctl', 'start', getSupervisedProgramName(name));
  if (isOpenrcService(workload)) return mutatingCommand(timeoutMs, 'rc-service', name, 'start');
  const { unit, uid } = parseUserServiceName(name);
  return mutatingCommand(timeoutMs, ...buildSystemctlArgv(uid, 'start', '--no-block', unit));
}

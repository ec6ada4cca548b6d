/** Defines the errors with which a command refuses to start. Nothing has been changed when one of them is thrown. */
import { formatConfigProblem, type ConfigProblem } from '../../config/load.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { getDefaultErrorCode, type ErrorCode } from './error-codes.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export class CommandRefusedError extends Error {
  override readonly name = 'CommandRefusedError';
  constructor(
    readonly headline: string,
    readonly evidence: string,
    readonly advice: RichText,
    readonly exit: ExitCode = Exit.usage,
    readonly code: ErrorCode = getDefaultErrorCode(exit),
  ) {
    super([headline, evidence, advice].filter((part) => part !== '').join('; '));
  }
}

export function createNotRootError(): CommandRefusedError {
  return new CommandRefusedError(
    'this command must be run as root on a Proxmox VE node',
    '',
    'log in to a node as root and repeat the command',
    Exit.usage,
    'not-root',
  );
}

/**
 * Creates the error for a machine that is not a Proxmox VE node.
 *
 * @param evidence For example, `the package pve-manager is not installed`.
 */
export function createNotProxmoxError(evidence: string): CommandRefusedError {
  return new CommandRefusedError(
    'this machine is not a Proxmox VE node',
    evidence,
    rich`install and run proxroll on one node of the cluster; to try it on this machine: ${cmd`proxroll demo`}`,
    Exit.usage,
    'not-proxmox',
  );
}

/**
 * Creates the error for a node whose Proxmox VE release is too old.
 *
 * @param version The version of pve-manager, such as `7.4-3`.
 */
export function createProxmoxTooOldError(node: string, version: string): CommandRefusedError {
  return new CommandRefusedError(
    `${node} runs Proxmox VE ${version}, and proxroll needs 8 or newer`,
    '',
    'upgrade the cluster to Proxmox VE 8 first',
    Exit.usage,
    'unsupported-proxmox',
  );
}

export function createUnknownNodeError(names: readonly string[], known: readonly string[]): CommandRefusedError {
  const headline = names.length === 1 ? `there is no node ${names.join('')}` : `there are no nodes ${names.join(', ')}`;
  return new CommandRefusedError(
    headline,
    `nodes of this cluster: ${known.join(', ')}`,
    "use the node's short name",
    Exit.usage,
    'unknown-node',
  );
}

export function createUnknownRunError(run: string): CommandRefusedError {
  return new CommandRefusedError(
    `there is no run ${run}`,
    '',
    rich`see the runs with: ${cmd`proxroll history`}`,
    Exit.usage,
    'unknown-run',
  );
}

export function createAmbiguousRunError(name: string, runs: readonly string[]): CommandRefusedError {
  return new CommandRefusedError(
    `${name} matches ${runs.length} runs`,
    runs.join(', '),
    'give a longer part of the run id',
    Exit.usage,
    'unknown-run',
  );
}

export class InvalidConfigError extends Error {
  override readonly name = 'InvalidConfigError';
  constructor(readonly problems: readonly ConfigProblem[]) {
    super(problems.map(formatConfigProblem).join('\n'));
  }
}

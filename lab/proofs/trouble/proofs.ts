/** This file lists the fault proofs of the `trouble` command in the order in which they run. */
import type { Verdict } from '../../verification/verdict.ts';
import type { FaultProofOptions } from './fixture.ts';

export interface FaultProof {
  readonly name: string;
  readonly title: string;
  /** Imports the function that runs the proof. That function prints its evidence, and throws if the proof cannot be performed. */
  readonly prove: () => Promise<(plan: FaultProofOptions) => Promise<readonly Verdict[]>>;
}

/** Each proof is imported only when it runs, in its own lab. */
export const faultProofs: readonly FaultProof[] = [
  { name: 'kills', title: 'proxroll killed at twenty points in a run', prove: async () => (await import('./kills.ts')).proveKills },
  {
    name: 'killed-service',
    title: 'the service is stopped, killed too often, and killed once with nobody to help',
    prove: async () => (await import('./killed-service.ts')).proveKilledService,
  },
  {
    name: 'unplug-own',
    title: 'the local node loses power during its drain, its upgrade and its reboot',
    prove: async () => (await import('./unplug-own.ts')).proveUnplugOwn,
  },
  { name: 'cut-links', title: 'the link of each node cut once', prove: async () => (await import('./cut-links.ts')).proveCutLinks },
  {
    name: 'two-agents',
    title: 'two agents on two nodes started at the same moment, twenty times',
    prove: async () => (await import('./two-agents.ts')).proveTwoAgents,
  },
  {
    name: 'full-disk',
    title: 'the disk below /var/lib/proxroll is full',
    prove: async () => (await import('./full-disk.ts')).proveFullDisk,
  },
  {
    name: 'guard',
    title: 'the local node does not come back, and its peers raise an alert',
    prove: async () => (await import('./guard.ts')).proveGuard,
  },
  {
    name: 'never-returns',
    title: 'a peer does not come back from its reboot',
    prove: async () => (await import('./never-returns.ts')).proveNeverReturns,
  },
  {
    name: 'cancel',
    title: 'the run is cancelled while it waits before a reboot',
    prove: async () => (await import('./cancel.ts')).proveCancel,
  },
  {
    name: 'lost-node',
    title: 'the local node is lost during a run, and another node takes over',
    prove: async () => (await import('./lost-node.ts')).proveLostNode,
  },
  {
    name: 'bad-input',
    title: 'wrong configuration, unknown host key, stopped sshd, failing package, holds and pauses',
    prove: async () => (await import('./bad-input.ts')).proveBadInput,
  },
  {
    name: 'people-decide',
    title: 'a plan approved for the timer, a node and a version added since, a pause after a node, and two windows',
    prove: async () => (await import('./people-decide.ts')).provePeopleDecide,
  },
];

export function findFaultProof(name: string): FaultProof | undefined {
  return faultProofs.find((proof) => proof.name === name);
}

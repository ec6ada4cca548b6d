/** Builds the part of a `RunConfig` that specifies the run. */
import type { Rollback } from '../../src/model/run/rollback.ts';
import type { RunScope, RunSpec, WithRunSpec } from '../../src/model/run/run-spec.ts';

export function withSpec(parts: Partial<RunSpec>): WithRunSpec {
  return { spec: { purpose: { kind: 'patch' }, scope: { only: [] }, ...parts } };
}

export function withScope(parts: Partial<RunScope>): WithRunSpec {
  return withSpec({ scope: { only: [], ...parts } });
}

export function forDrain(node: string | undefined): WithRunSpec {
  return node === undefined ? {} : withSpec({ purpose: { kind: 'drain', node } });
}

export function forRollback(rollback: Rollback): WithRunSpec {
  return withSpec({ purpose: { kind: 'node-rollback', rollback } });
}

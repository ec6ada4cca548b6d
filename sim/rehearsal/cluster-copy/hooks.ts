/** A rehearsal never runs a real hook. The copy of the cluster gets a program for each that succeeds at once. */
import type { Config } from '../../../src/config/schema.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { WorldSpec } from '../../world/spec.ts';

export function addHookProgramsToWorld(world: WorldSpec, _plan: Plan, { hooks }: Config): WorldSpec {
  const programs = Object.values(hooks).flatMap(({ before, after }) => [before?.[0], after?.[0]].flatMap((path) => path ?? []));
  if (programs.length === 0) return world;
  const files = Object.fromEntries(programs.map((path) => [path, '#!/bin/sh\n']));
  const nodes = Object.entries(world.nodes).map(([name, node]) => [name, { ...node, files: { ...node.files, ...files } }] as const);
  return { ...world, nodes: Object.fromEntries(nodes) };
}

export function listUnsimulatedHooks({ hooks = [] }: Plan): readonly string[] {
  return hooks.map(({ name }) => `hook ${name}: it is not run, and is assumed to succeed`);
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import type { Command } from 'commander';
import { buildOutputSchema, jsonCommands, type JsonSchema } from '../../../docgen/output-schemas.ts';
import type { CliEnvironment } from '../../../src/cli/interfaces.ts';
import { buildCliProgram } from '../../../src/cli/program.ts';
import { CliSession } from '../../../src/cli/session.ts';
import { storedNames } from '../../../src/upgrade/field-names.ts';
import { generateRandomCluster, openCluster } from '../../agreement/clusters.ts';
import { withRealValues } from '../../agreement/faithful-copy/real-values.ts';
import { assertValidOutput } from '../json-validation.ts';

/** Hidden commands are included. */
function listCommandsWithJson(command: Command, path: readonly string[] = []): readonly string[] {
  return [
    ...(command.options.some(({ long }) => long === '--json') ? [path.join(' ')] : []),
    ...command.commands.flatMap((child) => listCommandsWithJson(child, [...path, child.name()])),
  ];
}

/** Lists the fields of every object in the schemas. The settings are left out, because their names are the configuration's. */
function listObjects(): readonly Readonly<Record<string, JsonSchema>>[] {
  const objects: Readonly<Record<string, JsonSchema>>[] = [];
  for (const command of jsonCommands.filter((name) => name !== 'config show'))
    JSON.stringify(buildOutputSchema(command), (key, value: Readonly<Record<string, JsonSchema>>) => {
      if (key === 'properties') objects.push(value);
      return value;
    });
  return objects;
}

const objects = listObjects();
const unique = (names: readonly string[]) => [...new Set(names)].sort();

test('every command with --json has a schema, and no other', () => {
  const program = buildCliProgram(new CliSession({ version: '' } as CliEnvironment));
  assert.deepEqual([...listCommandsWithJson(program)].sort(), [...jsonCommands].sort());
});

test('every schema is a valid JSON Schema', () => {
  const ajv = new Ajv2020();
  for (const command of jsonCommands) assert.equal(ajv.validateSchema(buildOutputSchema(command)), true, `${command}: ${ajv.errorsText()}`);
});

test('every field has a description, or a named type with one', () => {
  const undescribed = objects.flatMap((fields) => Object.keys(fields).filter((name) => !(fields[name]?.description ?? fields[name]?.$ref)));
  assert.deepEqual(unique(undescribed), []);
});

test('a private name appears only as a deprecated field', () => {
  const privateNames = [...Object.values(storedNames), ...'carried word legs usuallyS wish whole byHand why struck unstruck'.split(' ')];
  const current = objects.flatMap((fields) => privateNames.filter((name) => name in fields && fields[name]?.deprecated !== true));
  assert.deepEqual(unique(current), []);
});

test('a deprecated field names a current one beside it', () => {
  const wrong = objects.flatMap((fields) =>
    Object.entries(fields).flatMap(([name, { deprecated, description = '' }]) => {
      const replacement = fields[/Deprecated: use `(\w+)`/.exec(description)?.[1] ?? ''];
      return deprecated === true && (replacement === undefined || replacement.deprecated === true) ? [name] : [];
    }),
  );
  assert.deepEqual(unique(wrong), []);
});

test('a shipped schema accepts the fields of a later release', () => {
  assert.equal(new Ajv2020().validate(buildOutputSchema('approve'), { approved: true, later: 1 }), true);
});

for (const [what, stdout, exit] of [
  ['a wrong type', '{"approved": "yes"}', 0],
  ['a missing field', '{}', 0],
  ['a field without a description', '{"approved": true, "later": 1}', 0],
  ['two documents', '{"approved": true}\n{"approved": true}', 0],
  ['no output', '', 2],
  ['a failure without an error', '{"approved": false}', 3],
] as const)
  test(`the validation of the test harness rejects ${what}`, () => {
    assertValidOutput(['approve', '--json'], '{"approved": true}', 0);
    assert.throws(() => assertValidOutput(['approve', '--json'], stdout, exit), assert.AssertionError);
  });

test('a fix that includes a run is described', async () => {
  const program = await openCluster(withRealValues(generateRandomCluster(87000595), 87000595));
  const { out } = await program.calls(['check', '--json']);
  assert.match(out, /"startsRun": true/);
  assertValidOutput(['check', '--json'], out, 0);
});

/** Renders the JSON Schemas that the packages ship. The build writes them to `dist/schemas/`. */
import { z } from 'zod';
import { dashboardStatusSchema } from '../src/web/status-api/status-schema.ts';
import { buildConfigSchema, configSchemaFile } from './config-schema.ts';
import { buildOutputSchema, jsonCommands, type JsonSchema } from './output-schemas.ts';

export function renderSchemaFiles(): ReadonlyMap<string, string> {
  const render = (schema: JsonSchema): string => `${JSON.stringify(schema, null, 2)}\n`;
  return new Map([
    [configSchemaFile, render(buildConfigSchema())],
    ['api-status.schema.json', render(buildDashboardStatusSchema())],
    ...jsonCommands.map((command) => [`${command.replaceAll(' ', '-')}.schema.json`, render(buildOutputSchema(command))] as const),
  ]);
}

/** The schema for input accepts the fields that later releases add. */
export function buildDashboardStatusSchema(): JsonSchema {
  return z.toJSONSchema(dashboardStatusSchema, { io: 'input' });
}

/** Lists the Compose projects that have a running container. Source: the labels in Docker Compose's `pkg/api/labels.go`. */
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, type Query } from '../core/query.ts';

export interface ComposeProject {
  readonly folder: string;
  /** Its first Compose file. A project that Portainer has started names a file inside Portainer's own container. */
  readonly file: string;
}

const format = ['project.working_dir', 'project.config_files', 'version']
  .map((name) => `{{.Label "com.docker.compose.${name}"}}`)
  .join('|');
const maxProjects = 100;

/**
 * The folders end up in the configuration, so a project with unusual characters in its path is left out. So is one that docker-compose 1
 * has started, because the recipe needs the Compose plug-in.
 */
export const composeProjectsQuery: Query<readonly ComposeProject[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'docker', 'ps', '--filter', 'label=com.docker.compose.oneoff=False', '--format', format),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode === 127) return [];
    if (exitCode !== 0) throw fail();
    const projects = new Map<string, ComposeProject>();
    for (const line of nonEmptyLines(stdout)) {
      if (!line.includes('|')) throw createUnparsableOutputError(source, "a container's labels", line);
      if (/\|1\.[^|]*$/.test(line)) continue;
      const [, folder, file] = /^(\/[\p{L}\w@+. /-]{0,200})\|(\/[\p{L}\w@+. /-]{1,250})[,|]/u.exec(line) ?? [];
      if (folder !== undefined && file !== undefined && projects.size < maxProjects) projects.set(folder, { folder, file });
    }
    return [...projects.values()];
  },
);

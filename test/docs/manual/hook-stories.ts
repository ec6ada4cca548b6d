/** The reference's examples for hooks. The shipped programs are stand-ins here; test/share/example-hooks.test.ts runs the real ones. */
import assert from 'node:assert/strict';
import { readRepositoryFile } from '../../../docgen/existing-files.ts';
import type { Owner } from './owner.ts';
import { buildServer, container, finishWithoutAlarm, lastDay, listPending, listSubjects, setUp } from './sites.ts';
import type { Story } from './story.ts';

const server = buildServer();

function writeProgram({ world }: Owner, path: string, exitCode = 0): void {
  world.node('pve1').files.set(path, `#!/bin/sh\nexit ${exitCode}\n`);
}

function installShippedProgram(owner: Owner, name: string, exitCode = 0): void {
  assert.match(readRepositoryFile(`share/hooks/${name}`), /^#!/);
  writeProgram(owner, `/usr/share/proxroll/hooks/${name}`, exitCode);
}

/** Records each hook's command with these variables, and each upgrade and stop of a guest. */
function recordEvents({ world }: Owner, variables: readonly string[]): string[] {
  const lines: string[] = [];
  world.log.listen(({ event }) => {
    if (event.type === 'guest.stopped') lines.push(`${event.vmid} stops`);
    if (event.type === 'guest.runs') lines.push(`${event.vmid} starts`);
    if (event.type === 'apt.started' && event.what === 'upgrade') lines.push(`${event.node} is upgraded`);
    if (event.type !== 'hook.started') return;
    const unit = [...world.node('pve1').units.values()].find(({ environment }) => environment === event.environment) ?? assert.fail();
    // The first seven words start the supervisor.
    lines.push(`${unit.argv.slice(7).join(' ')}: ${variables.flatMap((name) => event.environment[`PROXROLL_${name}`] ?? []).join(' ')}`);
  });
  return lines;
}

export const hookStories: readonly Story[] = [
  {
    page: 'hooks.md',
    title: 'tagged guests are taken out of service one at a time, and together for their node',
    site: {
      ...server,
      guests: {
        101: container('pihole'),
        110: container('web1', {}, { tags: ['web'] }),
        111: container('web2', {}, { tags: ['web'] }),
        120: container('k8s1', {}, { tags: ['k8s'] }),
        121: container('k8s2', {}, { tags: ['k8s'] }),
      },
    },
    async play(owner) {
      for (const name of ['lb-remove', 'lb-add']) writeProgram(owner, `/usr/local/sbin/${name}`);
      installShippedProgram(owner, 'kubernetes-drain');
      await setUp(owner);
      for (const number of [1, 2]) await owner.follow(number);
      const lines = recordEvents(owner, ['NAME', 'CAUSE', 'OUTCOME']);
      const [remove, add] = ['/usr/local/sbin/lb-remove', '/usr/local/sbin/lb-add'];
      const uncordon = '/usr/share/proxroll/hooks/kubernetes-drain /root/.kube/config';
      const drain = `${uncordon} --delete-emptydir-data`;
      const patch = (vmid: number, name: string): string[] => [`ct ${vmid} (${name}) is upgraded`, `${vmid} stops`, `${vmid} starts`];
      await owner.waitUntil(9);
      assert.deepEqual(
        lines.splice(0),
        [
          patch(101, 'pihole'),
          [`${remove}: web1`, ...patch(110, 'web1'), `${add}: web1 success`],
          [`${remove}: web2`, ...patch(111, 'web2'), `${add}: web2 success`],
          [`${drain}: k8s1`, ...patch(120, 'k8s1'), `${uncordon}: k8s1 success`],
          [`${drain}: k8s2`, ...patch(121, 'k8s2'), `${uncordon}: k8s2 success`],
        ].flat(),
      );
      await finishWithoutAlarm(owner);
      assert.deepEqual(
        [...lines.slice(0, 5), ...lines.slice(15)],
        [
          'pve1 is upgraded',
          ...[`${remove}: web1 pve1`, `${remove}: web2 pve1`, `${drain}: k8s1 pve1`, `${drain}: k8s2 pve1`],
          // The five guests stop and start in between.
          ...[`${uncordon}: k8s2 pve1 success`, `${uncordon}: k8s1 pve1 success`, `${add}: web2 pve1 success`, `${add}: web1 pve1 success`],
        ],
      );
    },
  },
  {
    page: 'hooks.md',
    title: 'every run is reported under its schedule, and waits for the backup server',
    site: server,
    async play(owner) {
      installShippedProgram(owner, 'healthchecks');
      installShippedProgram(owner, 'wake-server');
      await setUp(owner);
      for (const number of [3, 4]) await owner.follow(number);
      const lines = recordEvents(owner, ['SCHEDULE', 'PHASE', 'OUTCOME']);
      // The server wakes after six minutes on Tuesday, and too late on Thursday.
      installShippedProgram(owner, 'wake-server', 75);
      await owner.waitUntil(5, '03:06');
      assert.equal(Object.keys(listPending(owner)).length, 5);
      installShippedProgram(owner, 'wake-server');
      await owner.waitUntil(6);
      assert.deepEqual(listPending(owner), {});
      installShippedProgram(owner, 'wake-server', 75);
      await owner.waitUntil(7, '03:15');
      installShippedProgram(owner, 'wake-server');
      await owner.waitUntil(lastDay);
      assert.match(listSubjects(owner)[1] ?? '', /^Patching was postponed, because hook wake-pbs .* after 10 min/);
      const listCalls = (command: string): string[] =>
        lines.flatMap((line) => line.split(`/usr/share/proxroll/hooks/${command}: `)[1] ?? []);
      assert.deepEqual([...new Set(listCalls('wake-server 02:00:00:00:00:05 192.0.2.5 8007'))], ['nightly before', 'weekly before']);
      const run = (schedule: string, outcome: string): string[] => [`${schedule} before`, `${schedule} after ${outcome}`];
      const idleNights = (count: number): string[] => Array<string[]>(count).fill(run('nightly', 'nothing-to-do')).flat();
      assert.deepEqual(
        listCalls('healthchecks /etc/proxroll/healthchecks.url'),
        [
          [run('nightly', 'success'), idleNights(1), run('nightly', 'failed'), idleNights(3), run('weekly', 'success')],
          [idleNights(7), run('weekly', 'nothing-to-do'), idleNights(1)],
        ].flat(2),
      );
    },
  },
];

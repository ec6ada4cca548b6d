import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { skipUnlessInstalled } from '../../support/required-programs.ts';
import { TmuxTerminal } from '../../support/tmux-terminal.ts';
import { selectTestCases } from '../../runner/test-sampling.ts';
import { bundleProgram } from '../../support/bundled-program.ts';

const service = await bundleProgram('test/report/service-here.ts');
const program = await bundleProgram('test/report/follow-here.ts');
const shared = await mkdtemp(join(tmpdir(), 'proxroll-follow-'));
after(() => rm(shared, { recursive: true, force: true }));

/** The service, and who follows it, in one terminal. */
async function open(screen: TmuxTerminal, columns: number, rows: number, folder: string, env: string): Promise<void> {
  const node = `'${process.execPath}'`;
  await screen.runs(
    columns,
    rows,
    `${node} '${service}' '${folder}' 240 '${shared}/runs' >'${folder}/said' 2>&1 & ${env} ${node} '${program}' '${folder}' 240`,
  );
}

const titles = /^node +step +elapsed +guests +(expected )?end$/m;

const running = /^prod: running/m;

/** Waits for exactly one complete frame after a resize. During the redraw, the old frame is still visible below it. */
async function oneFrame(screen: TmuxTerminal, columns: number, ...patterns: readonly RegExp[]): Promise<string> {
  const noLineTooWide = new RegExp(`(?<![^])(?![^]*^.{${columns},}$)`, 'm');
  return screen.shows(noLineTooWide, ...[running, titles].map(onlyOnce), ...patterns);
}

function onlyOnce({ source }: RegExp): RegExp {
  return new RegExp(`(?<![^])(?=[^]*${source})(?![^]*${source}[^]*${source})`, 'm');
}

for (const [from, to] of selectTestCases([
  [80, 200],
  [200, 80],
] as const))
  test(
    `status --follow of a service with its state folder must stand in a real terminal of ${from} columns, and when it becomes one of ${to}`,
    { skip: skipUnlessInstalled('tmux') },
    async () => {
      const screen = new TmuxTerminal();
      const folder = await mkdtemp(join(tmpdir(), 'proxroll-follow-'));
      await open(screen, from, 24, folder, from === 80 ? 'NO_COLOR=1' : '');
      try {
        const whole = [
          /^pve\d: waiting for \S/m,
          /^\d of 4 nodes, \d+ of \d+ steps done; \d of \d guests moved/m,
          // Five earlier runs lie beside it, so it is known from the first step what is usual.
          /^expected end \d\d:\d\d, at the latest \d\d:\d\d/m,
          titles,
        ];
        const first = await oneFrame(screen, from, ...whole);
        assert.equal(/\u001b\[3\dm/.test(first), from !== 80, 'colour where it is wanted, and only there');
        await screen.resize(to, 40);
        await oneFrame(screen, to, /^pve\d +reboot, /m, ...whole);
        await screen.resize(60, 20);
        await oneFrame(screen, 60, /^\d of 4 nodes, \d+ of \d+ steps done/m, /^node +step +elapsed +guests +/m);
        await screen.resize(to, 40);
        await writeFile(join(folder, 'go-on'), '');
        await screen.shows(/left with 0/, /^\d nodes were patched\./m);
        assert.doesNotMatch(
          await screen.everything(),
          /^(prod: running|pve\d: waiting for|node +step)/m,
          'nothing of the view stays behind',
        );
      } finally {
        await screen.close();
        await rm(folder, { recursive: true, force: true, maxRetries: 5 });
      }
    },
  );

test('^C stops only the follower and restores the screen', { skip: skipUnlessInstalled('tmux') }, async () => {
  const screen = new TmuxTerminal();
  const folder = await mkdtemp(join(tmpdir(), 'proxroll-follow-'));
  await open(screen, 100, 12, folder, 'echo before;');
  try {
    await screen.shows(/^prod: running/m, /^pve\d: waiting for \S/m);
    await screen.resize(50, 8);
    await screen.types('C-c');
    await screen.shows(/left with 0/);
    const all = await screen.everything();
    assert.match(all, /^before\n+No longer watching; the run continues\./);
    assert.doesNotMatch(all, /^(prod: running|pve\d: waiting for|node +step)/m);
  } finally {
    await screen.close();
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
});

const demo = `'${process.execPath}' '${await bundleProgram('src/main.ts')}' demo`;

test('the demo leaves its summary on the screen and removes the live view', { skip: skipUnlessInstalled('tmux') }, async () => {
  const screen = new TmuxTerminal();
  await screen.runs(100, 30, `${demo} --speed 600`);
  try {
    await screen.shows(/^prod: running/m, titles);
    await screen.shows(/^That was a simulated cluster[^]*left with 0/m);
    assert.match(
      await screen.everything(),
      /^4 nodes were patched, and \d of them rebooted.*\nproxroll moved \d+ guests .*\nDowntime: [^;]*^An update broke .*shop[^;]*$/m,
    );
    assert.doesNotMatch(await screen.everything(), /^(prod: (running|finished)|pve\d: waiting for|node +step)/m);
  } finally {
    await screen.close();
  }
});

test('^C ends the demo and restores the screen', { skip: skipUnlessInstalled('tmux') }, async () => {
  const screen = new TmuxTerminal();
  await screen.runs(100, 30, `echo before; ${demo}`);
  try {
    await screen.shows(/^prod: running/m);
    await screen.types('C-c');
    await screen.shows(/^before\n+left with 0/);
  } finally {
    await screen.close();
  }
});

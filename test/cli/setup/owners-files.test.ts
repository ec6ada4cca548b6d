/** Runs `proxroll setup` on real files as owners write them, each behind a symbolic link and with an unusual mode. */
import assert from 'node:assert/strict';
import { lstatSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { rewriteOwnersFile } from '../../../src/adapters/files/owners-file.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import { decodeTextFile } from '../../../src/model/text/encoding.ts';
import { configFile } from '../simulated-program.ts';
import { container, SetupSite } from './setup-site.ts';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-setup-'));
after(() => rmSync(folder, { recursive: true }));

const plain = '# Größe\nkeep_runs: 50\n';
const receiver = (lines: string): string => `receivers:\n  hook:\n    kind: webhook\n    ${lines}\n`;

const extended: Readonly<Record<string, string>> = {
  'an empty file': '',
  'only comments': '# nothing yet\n',
  'only empty lines': '\n\n\n',
  'no last line break': 'keep_runs: 50',
  'a last comment without a line break': 'keep_runs: 50\n# end',
  'comments after values': 'keep_runs: 50   # more: { than } before\n',
  'spaces at the ends of lines': 'keep_runs: 50  \n  \n',
  'a tab in a comment': '#\tmine\nkeep_runs: 50\n',
  'letters beyond ASCII': '# 服务器 🙂 Größe\nkeep_runs: 50\n',
  CRLF: plain.replaceAll('\n', '\r\n'),
  CR: plain.replaceAll('\n', '\r'),
  'mixed line endings': '# one\r\n# two\nkeep_runs: 50\r',
  'a byte-order mark': `\ufeff${plain}`,
  'only a byte-order mark': '\ufeff',
  'a byte-order mark with CRLF': `\ufeff${plain.replaceAll('\n', '\r\n')}`,
  'a start of the document': `---\n${plain}`,
  'a YAML directive': `%YAML 1.2\n---\n${plain}`,
  'non-breaking spaces': 'keep_runs:\u00a050\n',
  'curly quotes': 'upgrade: “full”\n',
  'quoted keys': '"keep_runs": 50\n',
  'a section in flow style': 'guests: { policy: { web: shutdown } }\n',
  'flow style over several lines': 'guests: {\n  policy: { web: shutdown }\n  }\n',
  'four spaces': 'guests:\n    policy:\n        web: shutdown\n',
  'a dotted key': 'guests.policy.web: shutdown\n',
  'a repeated section': 'guests:\n  clean_up: none\nguests:\n  policy: { web: shutdown }\n',
  'an empty section': 'guests:\n  patch:\n    # web: true\n',
  'a short form': 'guests: shutdown\n',
  'all guests in short form': 'guests:\n  patch: all\n',
  'a list of guests': 'guests:\n  patch:\n    - 110: web\n',
  'a guest under its VMID': 'guests.patch.110: web\n',
  'a group that is true': 'guests.patch.type:ct: true\n',
  'another spelling of a group': 'guests:\n  patch:\n    type:lxc: { snapshot: keep }\n',
  'an anchored entry': 'guests:\n  patch:\n    web: &same { snapshot: keep }\n    mariadb: *same\n',
  'a block scalar at the end': 'guests:\n  patch:\n    web:\n      update: |\n        true\n',
  'a folded scalar': 'guests:\n  patch:\n    web:\n      update: >-\n        echo\n        done\n',
  'an inline secret': receiver('url: https://hooks.example.org/s3cr3t-t0ken'),
  'a secret in a comment': `# token: s3cr3t-t0ken\n${plain}`,
  'an old spelling': 'drain: auto\n',
  'no reboots': 'reboot: never\n',
  'only security updates': 'upgrade: security\n',
  'approved plans': 'timer: approved-plans\n',
  'maintenance windows': 'windows: sat 22:00-02:00\n',
};

const refused: Readonly<Record<string, string | Buffer>> = {
  'UTF-16': Buffer.from(`\ufeff${plain}`, 'utf16le'),
  'Latin-1': Buffer.from(plain, 'latin1'),
  tabs: 'guests:\n\tpolicy: shutdown\n',
  'a Markdown fence': '```yaml\nkeep_runs: 50\n```\n',
  'an unknown key': 'keep_rnus: 50\n',
  'a missing brace': 'guests: { policy: shutdown\n',
  JSON: '{ "keep_runs": 50 }\n',
  'an empty mapping': '{}\n',
  'an indented root': '  keep_runs: 50\n',
  'an end of the document': 'keep_runs: 50\n...\n',
  'an anchored section': 'guests: &guests\n  clean_up: none\n',
};

async function createSite(kind: string, bytes: Buffer): Promise<{ readonly site: SetupSite; readonly link: string }> {
  const [file, link] = [join(folder, kind), join(folder, `${kind}.link`)];
  writeFileSync(file, bytes, { mode: 0o640 });
  symlinkSync(file, link);
  const site = await SetupSite.create([container('web'), container('mariadb')]);
  const read = (): string => decodeTextFile(readFileSync(link));
  site.environment = {
    readConfig: () => Promise.resolve(parseConfigText(read(), configFile)),
    readText: () => Promise.resolve(read()),
    rewriteFile: (_file, change) => {
      const written = rewriteOwnersFile(link, change);
      site.program.clock.holdFor(written);
      return written;
    },
  };
  return { site, link };
}

for (const [kind, text] of Object.entries(extended))
  test(`keeps every byte of a file with ${kind}, after a yes and after a no`, async () => {
    const bytes = Buffer.from(text);
    const { site, link } = await createSite(kind, bytes);
    const yes = await site.setUp(undefined, '--guests', 'yes', '--nodes', 'schedule', '--applications', 'yes');
    assert.match(yes.text, /Setup's lines in .* applications: update/);
    assert.doesNotMatch(yes.text, /s3cr3t/);
    assert.deepEqual(readFileSync(link).subarray(0, bytes.length), bytes);
    await site.setUp(undefined, '--guests', 'no', '--nodes', 'manual', '--applications', 'no');
    const left = readFileSync(link);
    assert.deepEqual(left.subarray(0, bytes.length), bytes);
    // A database that the owner's own group enrols keeps its entry.
    assert.match(left.subarray(bytes.length).toString(), /^\n?$|^\n# Written by[^]*\n {4}mariadb: .*\n\n# End of .*\n$/);
    assert.deepEqual([lstatSync(link).isSymbolicLink(), statSync(link).mode & 0o777], [true, 0o640]);
  });

for (const [kind, content] of Object.entries(refused))
  test(`refuses a file with ${kind}, and leaves it as it is`, async () => {
    const { site, link } = await createSite(kind, Buffer.from(content));
    const { exit } = await site.setUp(undefined, '--guests', 'yes', '--nodes', 'schedule');
    assert.deepEqual([exit, readFileSync(link), site.timer.isOn], [2, Buffer.from(content), false]);
  });

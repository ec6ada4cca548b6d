/** Prints the first problem of each configuration that is within 1 MiB, but costly to read. It runs in a process with a small heap. */
import { parseConfigText } from '../../src/config/load.ts';

const repeat = (count: number, format: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => format(index)).join('');

const formatGuest = (index: number): string => `    ${100 + index}:
      name: guest${index}
      snapshot: true # This guest may be rolled back.
      backup: usb
      reboot: never
      probes: false
      update: /usr/local/bin/update --quiet --all
      checks:
        - http://:80/health
        - tcp://:22
`;

const texts: Readonly<Record<string, string>> = {
  'a thousand guests': `guests:\n  patch:\n${repeat(1000, formatGuest)}`,
  'nested lists': `guests: ${'['.repeat(400_000)}${']'.repeat(400_000)}`,
  'nested items': '- '.repeat(400_000),
  'one list': `windows: [${'a,'.repeat(500_000)}]`,
  'stray brackets': ']'.repeat(195_000),
  'wrong escapes': `a: "${'\\q'.repeat(500_000)}"`,
  'one list as text': `stages: ${'a,'.repeat(500_000)}`,
  'an alias of a list': `a: &a [${'a,'.repeat(20_000)}]\nschedules:\n${repeat(90, (index) => `  s${index}: { stages: *a }\n`)}`,
  'an alias of itself': 'guests: &a [*a]',
  'as many mistakes as fit': `hooks: [${'{},'.repeat(39_000)}]`,
};

for (const [name, text] of Object.entries(texts)) {
  const loaded = parseConfigText(text, 'config.yaml');
  process.stdout.write(`${name}: ${'config' in loaded ? 'valid' : (loaded.problems[0]?.what ?? '')}\n`);
}

/**
 * Runs programs in a VM through its guest agent. `qm guest exec` loads all of Proxmox VE's API, a second of CPU for each question, so the agent's
 * socket on the node comes first.
 */
import { z } from 'zod';
import type { CommandResult, Argv, ShellCommand } from '../../../ports/shell.ts';
import { lenientBoolean, lenientNumber, optionalField } from '../../core/lenient-json.ts';

export type AgentExecResult =
  | { readonly kind: 'ended'; readonly answer: CommandResult }
  /** The time is over, and the program still runs. */
  | { readonly kind: 'goes-on' }
  /** It may have been started, but the agent was restarted meanwhile, so the result is lost. */
  | { readonly kind: 'forgotten' }
  /** The agent keeps only a few MiB of output. */
  | { readonly kind: 'cut' }
  /** Nothing was run: the VM is down or elsewhere, or its agent does not answer. */
  | { readonly kind: 'refused'; readonly why: string };

const frozenResult: AgentExecResult = {
  kind: 'refused',
  why: 'its file systems are frozen for a backup or snapshot; if none is running, thaw them on its node: qm guest cmd VMID fsfreeze-thaw',
};

export const agentExecStatusSchema = z.looseObject({
  pid: optionalField(lenientNumber),
  exited: optionalField(lenientBoolean),
  exitcode: optionalField(lenientNumber),
  signal: optionalField(lenientNumber),
  'out-data': z.string().default(''),
  'err-data': z.string().default(''),
  'out-truncated': optionalField(lenientBoolean),
  'err-truncated': optionalField(lenientBoolean),
});

/** The output of `qm guest exec`, whose exit code says nothing about the program's. Source: recordings `qm-guest-exec`. */
export function parseQmGuestExec({ exitCode, stdout, stderr, tookMs }: CommandResult): AgentExecResult {
  const parsed = agentExecStatusSchema.safeParse(tryParseJson(stdout));
  if (exitCode !== 0 && stderr.includes('guest-exec has been disabled: the agent is in frozen state')) return frozenResult;
  if (exitCode !== 0 || !parsed.success)
    return { kind: 'refused', why: extractQmError(stderr) || stdout.trim() || `qm ended with exit code ${exitCode}` };
  return toAgentExecResult(parsed.data, decodeQmOutput, tookMs);
}

/** @param textIn decodes the output */
export function toAgentExecResult(
  data: z.output<typeof agentExecStatusSchema>,
  textIn: (data: string) => string,
  tookMs: number,
): AgentExecResult {
  if (data.exited !== true) return { kind: 'goes-on' };
  if (data['out-truncated'] === true || data['err-truncated'] === true) return { kind: 'cut' };
  // As a shell reports a program that was killed.
  const exitCode = data.exitcode ?? 128 + (data.signal ?? 0);
  return { kind: 'ended', answer: { exitCode, stdout: textIn(data['out-data']), stderr: textIn(data['err-data']), tookMs } };
}

/** qm decodes each byte of the output as one character. */
function decodeQmOutput(data: string): string {
  return Buffer.from(data, 'latin1').toString('utf8');
}

export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Perl warns about some quotation marks before it prints them. */
function extractQmError(stderr: string): string {
  return stderr
    .split('\n')
    .filter((line) => line.trim() !== '' && !line.startsWith('Wide character in '))
    .join('; ');
}

/**
 * QEMU accepts one connection to an agent at a time, and Proxmox VE waits some seconds for its own, so each question uses a short connection.
 * `guest-sync` must be answered first: otherwise an agent that is down would run the program once it is back. Before that answer, the unread rest of
 * an older one may arrive, however long. Prints `begun` as soon as the program runs, and at the end one word for the result, with the agent's
 * answer. Perl is on every node, because Proxmox VE is written in it.
 *
 * While a backup or snapshot has the file systems frozen, the agent refuses `guest-exec` and `guest-exec-status` in the same words as when they are
 * forbidden. The program then waits for the thaw. One refusal after "thawed" proves nothing, because the thaw may have come just before the question.
 */
const agentSocketScript = `
use strict;
use IO::Socket::UNIX;
my ($path, $seconds, $most) = @ARGV;
my $end = time + $seconds + 1;
my $trouble;
$| = 1;
$SIG{ALRM} = sub { die "$trouble\\n" };
sub ask {
  my ($question) = @_;
  my $text = '';
  $trouble = 'silent';
  alarm 5;
  my $socket = IO::Socket::UNIX->new(Peer => $path) or die "closed $!\\n";
  my $line = sub {
    my ($from, $at) = (0);
    alarm 5;
    while (($at = index $text, "\\n", $from) < 0) {
      $from = length $text;
      die "long\\n" if $from > $most && $trouble ne 'silent';
      $text = '', $from = 0 if $from > $most;
      sysread $socket, $text, 65536, $from or die "$trouble\\n";
    }
    alarm 0;
    return substr $text, 0, $at + 1, '';
  };
  my $id = int rand 2 ** 31;
  print $socket qq({"execute":"guest-sync","arguments":{"id":$id}}\\n);
  1 until $line->() =~ /"return": ?$id\\b/;
  $trouble = 'forgotten';
  alarm 5;
  print $socket $question;
  return $line->();
}
my $order = join '', <STDIN>;
my ($said, $thawed);
while (1) {
  $said = eval { ask($order) } or print($@), exit;
  last if $said !~ /has been disabled/ || $thawed;
  $thawed = (eval { ask(qq({"execute":"guest-fsfreeze-status"}\\n)) } // '"frozen"') !~ /"frozen"/;
  next if $thawed;
  print("frozen\\n"), exit if time + 1 >= $end;
  select undef, undef, undef, 0.5;
}
my ($pid) = $said =~ /"pid": ?(\\d+)/ or print("refused $said"), exit;
print "begun\\n";
for (my $pause = 0.03; time < $end; $pause *= 1.5) {
  select undef, undef, undef, $pause < 1 ? $pause : 1;
  $said = eval { ask(qq({"execute":"guest-exec-status","arguments":{"pid":$pid}}\\n)) };
  print($@), exit if $@ eq "long\\n";
  next if !defined $said || $said =~ /^\\{"error".*has been disabled/;
  print("forgotten\\n"), exit if $said !~ /"exited"/;
  print("ended $said"), exit if $said =~ /"exited": ?true/;
}
print "late\\n";
`;

/** @param mostBytes that the program prints on stdout and stderr together */
export function buildAgentSocketCommand(
  vmid: number,
  [path, ...arg]: Argv,
  { stdin, effect, deadlineMs }: Omit<ShellCommand, 'argv'>,
  mostBytes: number,
): ShellCommand {
  const input = stdin === undefined ? {} : { 'input-data': Buffer.from(stdin).toString('base64') };
  const question = { execute: 'guest-exec', arguments: { path, arg, ...input, 'capture-output': true } };
  // Base64 needs four letters for three bytes.
  const mostLetters = Math.ceil((mostBytes * 4) / 3) + 4096;
  return {
    argv: ['perl', '-e', agentSocketScript, `/var/run/qemu-server/${vmid}.qga`, `${Math.ceil(deadlineMs / 1000)}`, `${mostLetters}`],
    stdin: `${JSON.stringify(question)}\n`,
    effect,
    deadlineMs,
    maxOutputBytes: mostLetters + 65_536,
  };
}

const endedSchema = z.object({ return: agentExecStatusSchema });
const refusedSchema = z.object({ error: z.object({ desc: z.string() }) });

/** @returns nothing if the agent was not even asked: the VM is down or elsewhere, or its socket has another path */
export function parseAgentSocketOutput({ stdout, tookMs }: CommandResult): AgentExecResult | undefined {
  const lines = stdout.split('\n');
  const begun = lines[0] === 'begun';
  const [, word, said = ''] = /^(\w+) ?(.*)/.exec(lines[begun ? 1 : 0] ?? '') ?? [];
  if (word === 'refused') {
    const { data } = refusedSchema.safeParse(tryParseJson(said));
    return { kind: 'refused', why: `Agent error: ${data?.error.desc ?? said}` };
  }
  if (word === 'ended') {
    const { data } = endedSchema.safeParse(tryParseJson(said));
    return data === undefined
      ? { kind: 'forgotten' }
      : toAgentExecResult(data.return, (text) => Buffer.from(text, 'base64').toString('utf8'), tookMs);
  }
  if (word === 'frozen') return frozenResult;
  if (word === 'long') return { kind: 'cut' };
  if (word === 'late') return { kind: 'goes-on' };
  if (begun || word === 'forgotten') return { kind: 'forgotten' };
  return word === 'silent' ? { kind: 'refused', why: 'QEMU guest agent is not running' } : undefined;
}

/** Reads the outcome of the latest run from every place that shows it. */
import assert from 'node:assert/strict';
import type { NamedMachineOutcome } from '../../src/model/run/outcome.ts';
import { readLatestJournal } from '../cli/drained-program.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { answering } from '../web/page-fixture.ts';

export interface View {
  readonly outcome: string | undefined;
  readonly machines?: readonly NamedMachineOutcome[] | undefined;
}

export async function readViews(program: SimulatedProgram): Promise<Readonly<Record<string, View>>> {
  const print = async (command: string) => (await program.calls(command.split(' '))).out;
  const entries = await readLatestJournal(program);
  const status = JSON.parse(await print('status --json')) as View & { readonly run: string };
  const page = await answering(entries, { isServiceActive: false, sinceMs: 3_600_000 });
  try {
    return {
      'status --json': status,
      history: { outcome: new RegExp(`^${status.run} {2}\\S+ \\S+ {2}(\\S+)`, 'm').exec(await print('history --all'))?.[1] },
      'history --json':
        (JSON.parse(await print('history --json')) as readonly (typeof status)[]).find(({ run }) => run === status.run) ??
        assert.fail('the history is empty'),
      'report --json': JSON.parse(await print('report --json')) as View,
      'report --html': parseHtmlReport(await print('report --html')),
      metrics: parseMetrics(await print('metrics')),
      'metrics file': parseMetrics(program.metricsTexts.at(-1)?.text ?? ''),
      'web report': parseHtmlReport((await page.get(`/runs/${status.run}/report`)).body),
      'web overview': parseOverview((await page.get('/')).body),
    };
  } finally {
    page.close();
  }
}

function parseHtmlReport(html: string): View {
  return { outcome: /<span class="outcome \w+">(\w+)</.exec(html)?.[1] };
}

function parseOverview(html: string): View {
  // A run whose failures stand above as open problems has only this line.
  const brief = /class="last-run">.*?<a [^>]*>(\w+)</.exec(html)?.[1];
  if (brief !== undefined) return { outcome: brief };
  const [, tone, headline = ''] = /class="note (\w+)" id="result"><b>Last run: ([^<]*)/.exec(html) ?? [];
  if (tone === undefined)
    return {
      outcome: /role="status">(?:<[^>]*>|\s)*(paused|action needed|interrupted)/i
        .exec(html)?.[1]
        ?.toLowerCase()
        .replace('action needed', 'paused'),
    };
  if (headline.startsWith('cancelled')) return { outcome: 'cancelled' };
  const isBad = /failed|not healthy/.test(headline);
  if (!isBad && /rolled back(?! to)/.test(headline)) return { outcome: tone === 'warn' ? 'incomplete' : `${tone}: ${headline}` };
  return { outcome: isBad !== (tone === 'bad') ? `${tone}: ${headline}` : isBad ? 'incomplete' : 'finished' };
}

function parseMetrics(text: string): View {
  const machines = [...text.matchAll(/^proxroll_last_run_machine_outcome\{machine="(.+?)",outcome="(.+?)"/gm)];
  return {
    outcome: /^proxroll_last_run_outcome\{outcome="(\w+)".* 1$/m.exec(text)?.[1],
    machines: machines.map(([, name, outcome]) => ({ name, outcome }) as NamedMachineOutcome),
  };
}

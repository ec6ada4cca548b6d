/** Simulates a year on one site, and reports its figures. It fails only if an invariant breaks or something crashes. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { formatMeasurements } from '../../bench/measurement.ts';
import { toYearMeasurements } from '../../bench/year.ts';
import { daysInYear, drawCalendar, formatEvent } from '../year/calendar.ts';
import { formatEvidence } from '../year/evidence.ts';
import { formatLocalTime, withSiteTimeZone } from '../year/local-time.ts';
import type { ReceivedMessage } from '../year/observations.ts';
import { simulateDays } from '../year/simulate.ts';
import { yearSiteNames } from '../year/sites.ts';
import { judgeAdvice, judgeInvariants, judgeYear } from '../year/targets.ts';
import { parseToolArgs, runIfEntryPoint, ToolUsageError } from './tool-cli.ts';
import { openYearSite, withSuggestedConfig } from '../year/suggested-site.ts';

const usage = `usage: npm run year -- SITE [--seed N] [--from DAY] [--days N] [--only NAME] [--healthy] [--suggested] [--literal] [--list] [--diary FILE] [--mails FILE]
  SITE          one of ${yearSiteNames.join(', ')}
  --seed N      draw the events from this seed instead of 1
  --from DAY    install proxroll on this day instead of day 0
  --days N      stop after N days instead of at the end of the year
  --only NAME   keep only the events of this kind; may be repeated
  --healthy     let updates arrive, but no event happen
  --suggested   use the output of proxroll config suggest, on a home site
  --literal     let the owner type what the messages say, and judge that advice
  --list        print the events with their days, and simulate nothing
  --diary FILE  write every event, message, service log and status to FILE
  --mails FILE  write only the messages to FILE, as the owner reads them
`;

async function runYear(args: readonly string[]): Promise<0 | 1> {
  const text = { type: 'string' } as const;
  const options = {
    seed: text,
    from: text,
    days: text,
    diary: text,
    mails: text,
    healthy: { type: 'boolean' },
    only: { ...text, multiple: true },
    suggested: { type: 'boolean' },
    literal: { type: 'boolean' },
    list: { type: 'boolean' },
  } as const;
  const { values, positionals } = parseToolArgs(args, { options, allowPositionals: true }, usage);
  const { diary, mails, literal: isOwnerLiteral = false } = values;
  const only = values.healthy === true ? [] : values.only;
  const name = yearSiteNames.find((other) => other === positionals.join(' '));
  const seed = parseCount(values.seed ?? '1');
  const firstDay = parseCount(values.from ?? '0');
  const days = parseCount(values.days ?? `${daysInYear - firstDay}`);
  if (name === undefined || days === 0) throw new ToolUsageError(usage);
  const { suggested = false } = values;
  const written = await openYearSite(name);
  if (suggested && written.kind !== 'home') throw new ToolUsageError(usage);
  const site = suggested ? await withSuggestedConfig(written) : written;
  const events = drawCalendar(site, seed).filter((event) => only?.includes(event.name) ?? true);
  if (values.list === true) {
    for (const event of events)
      console.log(`${formatEvent(event)}${event.nodeNight === undefined ? '' : `, aimed at night ${event.nodeNight}`}`);
    return 0;
  }
  if (diary !== undefined) writeFileSync(diary, '');
  const writeDiary = diary === undefined ? undefined : (entry: string) => appendFileSync(diary, entry);
  const seen = await simulateDays({ site, seed, events, firstDay, days, isOwnerLiteral, writeDiary });
  return withSiteTimeZone<0 | 1>(() => {
    if (mails !== undefined) writeFileSync(mails, seen.messages.map(formatMail).join('\n'));
    const figures = isOwnerLiteral ? judgeAdvice(seen) : judgeYear(seen);
    const evidence = formatEvidence(figures, events);
    console.log([...evidence, formatMeasurements(toYearMeasurements(name, figures))].join('\n'));
    return judgeInvariants(seen).every(({ value }) => value === 0) ? 0 : 1;
  });
}

function formatMail({ atMs, kind, severity, mail }: ReceivedMessage): string {
  return `==== ${formatLocalTime(atMs)} (${kind}, ${severity})\n${mail}\n`;
}

function parseCount(text: string): number {
  if (!/^\d{1,10}$/.test(text)) throw new ToolUsageError(usage);
  return Number(text);
}

await runIfEntryPoint(import.meta.url, runYear);

/** Draws the panels of a Grafana dashboard and their query results as an SVG. */
import { formatBytes, formatDuration } from '../src/model/text/format.ts';

export interface GrafanaPanel {
  readonly type: 'stat' | 'table' | 'timeseries';
  readonly title: string;
  readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
  readonly targets: readonly { readonly expr: string; readonly legendFormat?: string }[];
  readonly fieldConfig: {
    readonly defaults: { readonly unit?: string; readonly thresholds?: Thresholds };
    readonly overrides: readonly {
      readonly matcher: { readonly options: string };
      readonly properties: readonly { readonly id: string; readonly value: unknown }[];
    }[];
  };
}

interface Thresholds {
  readonly steps: readonly { readonly color: string; readonly value: number | null }[];
}

/** Holds all series of a panel. `target` is the index of the query that a series comes from. */
export type PanelQueryResults = readonly {
  readonly metric: Readonly<Record<string, string>>;
  readonly value?: readonly [number, string];
  readonly values?: readonly (readonly [number, string])[];
  readonly target?: number;
}[];

const unit = 38;
const gap = 8;
const colours: Readonly<Record<string, string>> = {
  green: '#1a7f37',
  yellow: '#9a6700',
  orange: '#bc4c00',
  red: '#cf222e',
  blue: '#0969da',
  text: '#1f2328',
};
const seriesColours = ['#0969da', '#bc4c00', '#1a7f37', '#8250df', '#cf222e'] as const;

/** @param days The time from the first sample to the last. */
export function renderDashboardSvg(panels: readonly GrafanaPanel[], answers: readonly PanelQueryResults[], days: number): string {
  const rows = Math.max(...panels.map(({ gridPos: { y, h } }) => y + h));
  const [width, height] = [24 * unit + gap, rows * (unit - 8) + gap];
  const drawn = panels.map((panel, at) => renderFrame(panel, renderPanel(panel, answers[at] ?? [], days)));
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif" font-size="13" fill="#1f2328">
<title>The panels of the dashboard with the answers of a Prometheus</title>
<rect width="${width}" height="${height}" fill="#f6f8fa"/>
${drawn.join('\n')}
</svg>
`;
}

function getPanelSize({ gridPos: { w, h } }: GrafanaPanel): readonly [width: number, height: number] {
  return [w * unit - gap, h * (unit - 8) - gap];
}

function renderFrame(panel: GrafanaPanel, inside: string): string {
  const { x, y } = panel.gridPos;
  const [width, height] = getPanelSize(panel);
  return `<g transform="translate(${x * unit + gap},${y * (unit - 8) + gap})"><rect width="${width}" height="${height}" rx="4" fill="#fff" stroke="#d1d9e0"/>
<text x="10" y="20" font-weight="600" font-size="12">${escapeXml(panel.title)}</text>${inside}</g>`;
}

function renderPanel(panel: GrafanaPanel, answers: PanelQueryResults, days: number): string {
  if (panel.type === 'stat') return renderStat(panel, answers);
  return panel.type === 'table' ? renderTable(panel, answers) : renderGraph(panel, answers, days);
}

function renderStat(panel: GrafanaPanel, [first]: PanelQueryResults): string {
  const { unit: valueUnit, thresholds } = panel.fieldConfig.defaults;
  const legend = panel.targets[0]?.legendFormat ?? '';
  const value = Number(first?.value?.[1]);
  const named = /^\{\{(\w+)\}\}$/.exec(legend)?.[1];
  const text = first === undefined ? 'No data' : named === undefined ? formatValue(value, valueUnit) : (first.metric[named] ?? '');
  const own = panel.fieldConfig.overrides.find(({ matcher }) => matcher.options === text)?.properties.find(({ id }) => id === 'color');
  const fixed = own?.value as { readonly fixedColor: string } | undefined;
  const [width, height] = getPanelSize(panel);
  return `<text x="${width / 2}" y="${height / 2 + 24}" text-anchor="middle" font-size="22" font-weight="600" fill="${fixed === undefined ? getThresholdColour(thresholds, value) : colours[fixed.fixedColor]}">${escapeXml(text)}</text>`;
}

function renderTable(panel: GrafanaPanel, answers: PanelQueryResults): string {
  const { overrides } = panel.fieldConfig;
  const [width, height] = getPanelSize(panel);
  const all = overrides.map(({ matcher, properties }): Readonly<Record<string, unknown>> => ({
    field: matcher.options,
    ...Object.fromEntries(properties.map(({ id, value }) => [id, value])),
  }));
  const isValue = ({ field }: (typeof all)[number]): boolean => String(field).startsWith('Value #');
  const [key = {}, ...columns] = [...all.filter((column) => !isValue(column)), ...all.filter(isValue)];
  const getName = ({ metric }: PanelQueryResults[number]): string => metric[String(key['field'])] ?? '';
  // The rows of the last query come first, and Grafana would scroll to those that do not fit.
  const ordered = [...answers].sort((a, b) => (b.target ?? 0) - (a.target ?? 0) || getName(a).localeCompare(getName(b)));
  const names = [...new Set(ordered.map(getName))].slice(0, Math.floor((height - 56) / 26));
  const step = width / (columns.length + 1);
  const cell = (column: number, row: number, text: string, style = ''): string =>
    `<text x="${10 + column * step}" y="${48 + row * 26}" ${style}>${escapeXml(text)}</text>`;
  const titles = [key, ...columns].map(({ displayName }, at) => cell(at, 0, String(displayName), 'fill="#59636e"'));
  const body = names.flatMap((name, row) => [
    cell(0, row + 1, name),
    ...columns.map((column, at) => {
      const own = answers.filter((answer) => getName(answer) === name);
      if (!isValue(column)) return cell(at + 1, row + 1, own[0]?.metric[String(column['field'])] ?? '');
      const found = own.find(({ target = 0 }) => column['field'] === `Value #${String.fromCharCode(65 + target)}`)?.value?.[1];
      if (found === undefined) return '';
      const [mapping] = (column['mappings'] ?? []) as readonly { readonly options: Readonly<Record<string, { readonly text: string }>> }[];
      const text = mapping?.options[found]?.text ?? formatValue(Number(found), column['unit'] as string | undefined);
      return cell(at + 1, row + 1, text, `fill="${getThresholdColour(column['thresholds'] as Thresholds | undefined, Number(found))}"`);
    }),
  ]);
  return [...titles, ...body].join('');
}

function renderGraph(panel: GrafanaPanel, answers: PanelQueryResults, days: number): string {
  const [width, height] = getPanelSize(panel);
  const [left, top, right, bottom] = [70, 34, width - 12, height - 46];
  const times = answers.flatMap(({ values = [] }) => values.map(([time]) => time));
  const [first, last] = [Math.min(...times), Math.max(...times)];
  const maxValue = Math.max(1, ...answers.flatMap(({ values = [] }) => values.map(([, value]) => Number(value))));
  const x = (time: number): number => left + ((time - first) / Math.max(1, last - first)) * (right - left);
  const y = (value: number): number => bottom - (value / maxValue) * (bottom - top);
  const valueUnit = panel.fieldConfig.defaults.unit;
  const grid = [0, 0.5, 1].map(
    (part) =>
      `<path d="M${left} ${y(maxValue * part)}H${right}" stroke="#d8dee4"/><text x="${left - 8}" y="${y(maxValue * part) + 4}" text-anchor="end" fill="#59636e" font-size="11">${escapeXml(formatValue(maxValue * part, valueUnit))}</text>`,
  );
  const marks = Array.from({ length: Math.floor(days) + 1 }, (_, day) => first + day * 86_400).map(
    (time) =>
      `<text x="${x(time)}" y="${bottom + 16}" text-anchor="middle" fill="#59636e" font-size="11">${new Date(time * 1000).toISOString().slice(5, 10)}</text>`,
  );
  const drawn = answers.map(({ values = [] }, at) => {
    const path = values.map(([time, value], index) => {
      // The line is interrupted where samples are missing.
      const before = values[index - 1]?.[0];
      return `${before === undefined || time - before > 3600 ? 'M' : 'L'}${x(time).toFixed(1)} ${y(Number(value)).toFixed(1)}`;
    });
    return `<path d="${path.join('')}" fill="none" stroke="${seriesColours[at % seriesColours.length]}" stroke-width="1.5"/>`;
  });
  const legend = answers.map(({ metric }, at) => {
    const name = (panel.targets[0]?.legendFormat ?? '').replaceAll(/\{\{(\w+)\}\}/g, (_, label: string) => metric[label] ?? '');
    return `<text x="${left + at * 70}" y="${height - 10}" fill="${seriesColours[at % seriesColours.length]}">${escapeXml(name)}</text>`;
  });
  return [...grid, ...marks, ...drawn, ...legend].join('');
}

function formatValue(value: number, valueUnit: string | undefined): string {
  if (valueUnit === 's') return formatDuration(value * 1000);
  return valueUnit === 'bytes' ? formatBytes(value) : String(Math.round(value * 10) / 10);
}

function getThresholdColour(thresholds: Thresholds | undefined, value: number): string {
  const step = thresholds?.steps.filter((one) => one.value === null || value >= one.value).at(-1);
  return colours[step?.color ?? 'text'] ?? '#1f2328';
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

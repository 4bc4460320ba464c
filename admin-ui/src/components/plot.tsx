/**
 * A stacked column chart over time. Selecting a column with the pointer or the arrow keys shows its values in the legend,
 * and the data is also available as a table, so that nothing depends on telling colours apart.
 */
import { Text, VisuallyHidden } from '@mantine/core';
import { type KeyboardEvent, useId, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { ExportButton } from './export-button.tsx';
import { formatNumber, formatTime } from './format.tsx';
import { computeTicks } from './plot-scale.ts';
import { Hint } from './text.tsx';
import './plot.css';
import { DAY_MS } from './time-units.ts';

const HEIGHT = 132;
// As fractions of one step's width.
const BAR_MARGIN = 0.12;
const BAR_WIDTH = 0.76;

export interface Series {
  readonly name: string;
  readonly colour: 'good' | 'calm' | 'amber' | 'bad' | 'plum' | 'teal' | 'olive' | 'indigo' | 'grey';
  /** Null for an unknown value. */
  readonly values: readonly (number | null)[];
}

interface PlotProps {
  readonly title: string;
  /** The start of each column. */
  readonly times: readonly number[];
  readonly stepMs: number;
  readonly series: readonly Series[];
  /** The aggregate that the legend shows while no column is selected. */
  readonly aggregation: 'sum' | 'most';
}

interface ChartProps extends PlotProps {
  readonly steps: readonly { readonly fromMs: number; readonly label: string }[];
  /** The values of the grid lines, from the top. */
  readonly ticks: readonly number[];
}

const sum = (values: readonly (number | null)[]): number =>
  values.reduce((total: number, value) => total + (value ?? 0), 0);

export function Plot(props: PlotProps) {
  const { title, times, stepMs, series } = props;
  const { t } = useTranslation();
  const id = useId();
  const dateOptions = { day: 'numeric', month: 'short' } as const;
  // A day is labelled by its midpoint, which falls on the right date even after a daylight saving change.
  const formatLabel = (fromMs: number): string =>
    stepMs < DAY_MS
      ? formatTime(fromMs, { ...dateOptions, hour: 'numeric', minute: '2-digit' })
      : formatTime(fromMs + stepMs / 2, dateOptions);
  const steps = times.map((fromMs) => ({ fromMs, label: formatLabel(fromMs) }));
  const maxTotal = Math.max(0, ...steps.map((_, step) => sum(series.map(({ values }) => values[step] ?? 0))));
  const chartProps = { ...props, steps, ticks: computeTicks(maxTotal) };
  return (
    <section className="sg-plot" aria-labelledby={id}>
      <Text component="h3" size="sm" fw={600} id={id}>
        {title}
      </Text>
      {maxTotal > 0 ? <Chart {...chartProps} /> : <Hint>{t('plot.nothing')}</Hint>}
      {maxTotal > 0 && <PlotTable {...chartProps} />}
    </section>
  );
}

function Chart({ ticks, title, steps, series, aggregation }: ChartProps) {
  const { t } = useTranslation();
  const [selected, setSelected] = useState<number | null>(null);
  const last = steps.length - 1;
  const activeStep = selected === null ? null : Math.min(selected, last);
  const legendValue = ({ values }: Series): string => {
    const aggregate = aggregation === 'sum' ? sum(values) : Math.max(...values.map((value) => value ?? 0));
    const value = activeStep === null ? aggregate : (values[activeStep] ?? null);
    return value === null ? '–' : formatNumber(value);
  };
  const periodLabel =
    activeStep === null ? t(`plot.${aggregation}`) : t('plot.from', { time: steps[activeStep]?.label });
  const onKeyDown = (event: KeyboardEvent): void => {
    const current = activeStep ?? last;
    const target = {
      ArrowLeft: current - 1,
      ArrowDown: current - 1,
      ArrowRight: current + 1,
      ArrowUp: current + 1,
      Home: 0,
      End: last,
    }[event.key];
    if (target === undefined) return;
    event.preventDefault();
    setSelected(Math.max(0, Math.min(last, target)));
  };
  return (
    <>
      <div
        role="slider"
        tabIndex={0}
        aria-label={t('plot.choose', { title })}
        aria-valuemin={0}
        aria-valuemax={last}
        aria-valuenow={activeStep ?? last}
        aria-valuetext={`${periodLabel}: ${series.map((item) => `${item.name} ${legendValue(item)}`).join(', ')}`}
        onKeyDown={onKeyDown}
        onFocus={() => setSelected(activeStep ?? last)}
        onBlur={() => setSelected(null)}
        onPointerLeave={(event) => {
          if (event.pointerType === 'mouse') setSelected(null);
        }}
      >
        <div className="sg-plot-scale" aria-hidden>
          {ticks.map((tick) => (
            <span key={tick}>{formatNumber(tick)}</span>
          ))}
        </div>
        <Columns steps={steps} series={series} ticks={ticks} activeStep={activeStep} onHover={setSelected} />
        <div className="sg-plot-times" aria-hidden>
          <span>{steps[0]?.label}</span>
          <span>{steps[Math.floor(steps.length / 2)]?.label}</span>
          <span>{t('plot.now')}</span>
        </div>
      </div>
      <ul>
        <li>
          <b>{periodLabel}:</b>
        </li>
        {series.map((item) => (
          <li key={item.name}>
            <i style={{ background: `var(--sg-${item.colour})` }} />
            {item.name} <b>{legendValue(item)}</b>
          </li>
        ))}
      </ul>
    </>
  );
}

interface ColumnsProps extends Pick<ChartProps, 'steps' | 'series' | 'ticks'> {
  readonly activeStep: number | null;
  onHover(step: number): void;
}

function Columns({ steps, series, ticks, activeStep, onHover }: ColumnsProps) {
  const toPercent = (columns: number): string => `${(100 * columns) / steps.length}%`;
  const toHeight = (value: number): number => (HEIGHT * value) / (ticks[0] ?? 1);
  return (
    <svg width="100%" height={HEIGHT} aria-hidden="true">
      {ticks.map((tick) => (
        <line key={tick} x2="100%" y1={HEIGHT - toHeight(tick)} y2={HEIGHT - toHeight(tick)} />
      ))}
      {steps.map(({ fromMs }, step) => {
        const values = series.map((item) => item.values[step] ?? 0);
        return (
          <g key={fromMs} onPointerEnter={() => onHover(step)}>
            <rect
              x={toPercent(step)}
              width={toPercent(1)}
              height={HEIGHT}
              fill={step === activeStep ? 'var(--sg-line)' : 'transparent'}
            />
            {series.map(({ name, colour }, index) =>
              values[index] ? (
                <rect
                  key={name}
                  x={toPercent(step + BAR_MARGIN)}
                  width={toPercent(BAR_WIDTH)}
                  y={HEIGHT - toHeight(sum(values.slice(0, index + 1)))}
                  // A gap separates the segments, and the smallest value stays visible.
                  height={Math.max(1, toHeight(values[index]) - 1)}
                  fill={`var(--sg-${colour})`}
                />
              ) : null,
            )}
          </g>
        );
      })}
    </svg>
  );
}

function PlotTable({ title, steps, series }: ChartProps) {
  const { t } = useTranslation();
  const [isOpen, setOpen] = useState(false);
  const cell = (value: number | null | undefined): string =>
    typeof value === 'number' ? formatNumber(value) : '–';
  const columns = [
    { label: t('plot.time'), value: (step: number) => steps[step]?.fromMs ?? null, isTime: true },
    ...series.map(({ name, values }) => ({ label: name, value: (step: number) => values[step] ?? null })),
  ];
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {t('plot.table')}
        <VisuallyHidden>: {title}</VisuallyHidden>
      </summary>
      {isOpen && (
        <>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: an area that scrolls must be reachable with the keyboard. */}
          <div className="sg-plot-table" tabIndex={0}>
            <table aria-label={title}>
              <thead>
                <tr>
                  {columns.map(({ label }) => (
                    <th key={label} scope="col">
                      {label}
                    </th>
                  ))}
                </tr>
              </thead>
              <tbody>
                {steps.map(({ fromMs, label }, step) => (
                  <tr key={fromMs}>
                    <th scope="row">{label}</th>
                    {series.map(({ name, values }) => (
                      <td key={name}>{cell(values[step])}</td>
                    ))}
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
          <ExportButton name={title} columns={columns} rows={() => [...steps.keys()]} />
        </>
      )}
    </details>
  );
}

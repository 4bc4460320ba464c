/**
 * A stacked column chart over time. Each series has a pattern as well as a colour. Selecting a column with the pointer
 * or the arrow keys shows its values in the legend. The data is also available as a table.
 */
import { Group, Text, VisuallyHidden } from '@mantine/core';
import { type KeyboardEvent, useId, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { ExportButton } from '../../components/export-button.tsx';
import './plot.css';
import { Caption } from '../../components/text.tsx';

const HEIGHT = 120;
const HATCH = 6;
/** Paths for one square of HATCH pixels. The first series is solid. */
const HATCHES = ['', 'M0 6L6 0', 'M0 3H6', 'M0 0L6 6', 'M3 0V6', 'M0 6L6 0M0 0L6 6', 'M2 3H4'];

export interface Series {
  readonly name: string;
  readonly colour: 'good' | 'calm' | 'warn' | 'bad' | 'plum' | 'teal' | 'grey';
  /** Null for an unknown value. */
  readonly values: readonly (number | null)[];
}

interface PlotProps {
  readonly title: string;
  /** The start time and label of each column. */
  readonly steps: readonly { readonly fromMs: number; readonly label: string }[];
  readonly series: readonly Series[];
  /** The aggregate that the legend shows while no column is selected. */
  readonly aggregation: 'sum' | 'most';
  text(value: number): string;
}

const sum = (values: readonly (number | null)[]): number =>
  values.reduce((all: number, one) => all + (one ?? 0), 0);

export function Plot(props: PlotProps) {
  const { title, steps, series, text } = props;
  const { t } = useTranslation();
  const id = useId();
  const maxTotal = Math.max(0, ...steps.map((_, step) => sum(series.map(({ values }) => values[step] ?? 0))));
  return (
    <section className="sg-plot" aria-labelledby={id}>
      <Group justify="space-between" align="baseline" gap="0 1rem">
        <Text component="h3" size="sm" fw={600} id={id}>
          {title}
        </Text>
        <Caption>{maxTotal > 0 ? t('plot.top', { value: text(maxTotal) }) : t('plot.nothing')}</Caption>
      </Group>
      {maxTotal > 0 && <Drawing {...props} {...{ id, maxTotal }} />}
      {maxTotal > 0 && <PlotTable {...props} />}
    </section>
  );
}

type DrawingProps = PlotProps & Pick<ColumnsProps, 'id' | 'maxTotal'>;

function Drawing({ id, maxTotal, title, steps, series, aggregation, text }: DrawingProps) {
  const { t } = useTranslation();
  const [selected, setSelected] = useState<number | null>(null);
  const last = steps.length - 1;
  const activeStep = selected === null ? null : Math.min(selected, last);
  const legendValue = ({ values }: Series): string => {
    const aggregate = aggregation === 'sum' ? sum(values) : Math.max(...values.map((value) => value ?? 0));
    const value = activeStep === null ? aggregate : (values[activeStep] ?? null);
    return value === null ? '–' : text(value);
  };
  const periodLabel =
    activeStep === null ? t(`plot.${aggregation}`) : t('plot.from', { time: steps[activeStep]?.label });
  const onKeyDown = (event: KeyboardEvent): void => {
    const at = activeStep ?? last;
    const to = {
      ArrowLeft: at - 1,
      ArrowDown: at - 1,
      ArrowRight: at + 1,
      ArrowUp: at + 1,
      Home: 0,
      End: last,
    }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    setSelected(Math.max(0, Math.min(last, to)));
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
        aria-valuetext={`${periodLabel}: ${series.map((one) => `${one.name} ${legendValue(one)}`).join(', ')}`}
        onKeyDown={onKeyDown}
        onFocus={() => setSelected(activeStep ?? last)}
        onBlur={() => setSelected(null)}
        onPointerLeave={(event) => event.pointerType === 'mouse' && setSelected(null)}
      >
        <Columns {...{ id, steps, series, maxTotal, activeStep }} onPoint={setSelected} />
      </div>
      <Group justify="space-between" aria-hidden>
        <Caption>{steps[0]?.label}</Caption>
        <Caption>{t('plot.now')}</Caption>
      </Group>
      <Text size="xs" fw={600} mt={6}>
        {periodLabel}
      </Text>
      <ul>
        {series.map((one, index) => (
          <li key={one.name}>
            <svg width={14} height={14} aria-hidden="true">
              <rect width={14} height={14} rx={2} fill={`url(#${id}-${index})`} />
            </svg>
            {one.name} <b>{legendValue(one)}</b>
          </li>
        ))}
      </ul>
    </>
  );
}

interface ColumnsProps extends Pick<PlotProps, 'steps' | 'series'> {
  readonly id: string;
  /** The total of the tallest column. */
  readonly maxTotal: number;
  readonly activeStep: number | null;
  onPoint(step: number): void;
}

/** Uses percentage widths instead of a `viewBox`, so that the patterns keep their size. */
function Columns({ id, steps, series, maxTotal, activeStep, onPoint }: ColumnsProps) {
  const toPercent = (columns: number): string => `${(100 * columns) / steps.length}%`;
  const toHeight = (value: number): number => (HEIGHT * value) / maxTotal;
  return (
    <svg width="100%" height={HEIGHT} aria-hidden="true">
      <defs>
        {series.map(({ name, colour }, index) => (
          <pattern
            key={name}
            id={`${id}-${index}`}
            width={HATCH}
            height={HATCH}
            patternUnits="userSpaceOnUse"
          >
            <rect width={HATCH} height={HATCH} fill={`var(--sg-${colour})`} />
            <path d={HATCHES[index]} />
          </pattern>
        ))}
      </defs>
      {steps.map(({ fromMs }, step) => {
        const values = series.map((one) => one.values[step] ?? 0);
        return (
          <g key={fromMs} onPointerEnter={() => onPoint(step)}>
            <rect
              x={toPercent(step)}
              width={toPercent(1)}
              height={HEIGHT}
              fill={step === activeStep ? 'var(--sg-line)' : 'transparent'}
            />
            {series.map(({ name }, index) =>
              values[index] ? (
                <rect
                  key={name}
                  x={toPercent(step + 0.12)}
                  width={toPercent(0.76)}
                  y={HEIGHT - toHeight(sum(values.slice(0, index + 1)))}
                  height={toHeight(values[index])}
                  fill={`url(#${id}-${index})`}
                />
              ) : null,
            )}
          </g>
        );
      })}
    </svg>
  );
}

function PlotTable({ title, steps, series, text }: PlotProps) {
  const { t } = useTranslation();
  const [isOpen, setOpen] = useState(false);
  const cell = (value: number | null | undefined): string => (typeof value === 'number' ? text(value) : '–');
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

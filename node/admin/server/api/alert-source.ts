/** Alerts, and the sources through which features report them to the gateway's status. */
import { z } from 'zod';
import { createFormatter } from '#domain/kernel/text/message.ts';
import catalogue from '#locales/en/admin/alerts.json' with { type: 'json' };
import { type AlertCode, type AlertHandling, KINDS } from './alert-kinds.ts';

export interface Alert extends AlertHandling {
  /** Such as `backup-failed`: a label in the metrics, and the key of the alert's texts. */
  readonly code: string;
  /** `red`: mail has stopped or the event log is at risk. `amber`: that is about to happen, or an operator has to act. */
  readonly severity: 'red' | 'amber';
  /**
   * The parameters of the texts; never a secret. `day` is an ISO date, and `time` has the form `2026-03-02 08:15:00 UTC`. `name`
   * distinguishes alerts with the same code. `context` selects a variant of the texts, such as `what_full`, as in i18next.
   */
  readonly facts: Readonly<Record<string, string | number>>;
  /** The problem and its remedy, in English. */
  readonly sentence: string;
}

/** An alert in the history. `of` is its scope. */
export const storedAlertSchema = z.object({
  code: z.string(),
  severity: z.enum(['red', 'amber']),
  facts: z.record(z.string(), z.union([z.string(), z.number()])),
  sentence: z.string(),
  page: z.string(),
  of: z.enum(['gateway', 'cluster']),
});

const format = createFormatter({
  ...catalogue.alarm,
  detail: catalogue.alarms.detail,
  command: Object.fromEntries(
    Object.entries(KINDS).flatMap(([code, { command, commandByContext = {} }]) => [
      [code, command],
      ...Object.entries(commandByContext).map(([context, variant]) => [`${code}_${context}`, variant]),
    ]),
  ) as Record<string, string>,
});

function formatInContext(key: Parameters<typeof format>[0], params: Alert['facts']): string {
  const variant = `${key}_${params.context}` as typeof key;
  const text = format(variant, params);
  return text === variant ? format(key, params) : text;
}

/** The problem alone, in English. */
export const formatAlertSummary = ({ code, facts }: Pick<Alert, 'code' | 'facts'>): string =>
  formatInContext(`${code as AlertCode}.what`, { ...facts, process: facts.name ?? '' });

/** A fact that has a text in `alarms.detail` adds a sentence. */
const formatDetails = (facts: Alert['facts']): string[] =>
  Object.entries(facts).flatMap(([name, value]) => {
    const key = `detail.${name}` as Parameters<typeof format>[0];
    const text = format(key, typeof value === 'number' ? { count: value } : { names: value });
    return text === key ? [] : [text];
  });

export function createAlert(severity: Alert['severity'], code: AlertCode, facts: Alert['facts'] = {}): Alert {
  const { command, commandByContext: _, ...kind } = KINDS[code];
  const params = { ...facts, process: facts.name ?? '' };
  const details = formatDetails(facts);
  const text = [`${formatAlertSummary({ code, facts })}.`, ...details, formatInContext(`${code}.do`, params)]
    .join(' ')
    .trimEnd();
  const sentence = command === '' ? text : `${text} ${formatInContext(`command.${code}`, params)}`;
  return { code, severity, facts, sentence, ...kind };
}

/** Returns the alerts that are active now. Called every few seconds. */
export type AlertSource = (nowMs: number) => readonly Alert[] | Promise<readonly Alert[]>;

/** By feature name. */
export type AlertSources = Readonly<Record<string, AlertSource>>;

/** A source that fails raises an alert itself: it must neither look healthy nor make the whole status fail. */
export async function collectAlerts(sources: AlertSources, nowMs: number): Promise<Alert[]> {
  const results = Object.entries(sources).map(async ([name, source]): Promise<readonly Alert[]> => {
    try {
      return await source(nowMs);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      return [createAlert('amber', 'alarms-unknown', { name, reason })];
    }
  });
  return (await Promise.all(results)).flat();
}

/**
 * The reasons for a decision, as codes with parameters. Their texts are in `locales/<language>/admin/reasons.json`; see
 * docs/development/adr/0022-localisation.md. Pure.
 */
import type { FailureName } from '#domain/kernel/outcome.ts';
import {
  type CatalogueCode,
  createFormatter,
  type Message,
  type Param,
  type Params,
} from '#domain/kernel/text/message.ts';
import catalogue from '#locales/en/admin/reasons.json' with { type: 'json' };

type ReasonCode = CatalogueCode<typeof catalogue>;

/** A string has no translation: an error from another system, or a reason that was stored before reasons had codes. */
export type Reason = Message | string;

export const reason = (code: ReasonCode, params?: Params): Message => (params ? { code, params } : { code });

/** Joined with commas. */
export const reasonList = (items: readonly Reason[]): Reason =>
  items.length === 1 ? items[0]! : reason('step.list', { items });

/** Joined with semicolons; empty if there are none. */
export const joinReasons = (items: readonly Reason[]): Reason =>
  items.length === 0 ? '' : items.reduce((first, rest) => reason('step.sequence', { first, rest }));

export const methodName = (method: keyof typeof catalogue.method): Message => reason(`method.${method}`);

/** Removes duplicates, comparing by value. */
export const uniqueReasons = (reasons: readonly Reason[]): Reason[] =>
  reasons.length < 2
    ? [...reasons]
    : [...new Map(reasons.map((item) => [JSON.stringify(item), item])).values()];

/** Whether the reason, or one that is nested in it, has this code. */
export function includesReason(item: Param, code: ReasonCode): boolean {
  if (typeof item !== 'object') return false;
  if (!('code' in item)) return item.some((nested) => includesReason(nested, code));
  return item.code === code || Object.values(item.params ?? {}).some((param) => includesReason(param, code));
}

const format = createFormatter(catalogue);

/** In English. */
export const formatReason = (item: Reason): string =>
  typeof item === 'string' ? item : format(item.code as ReasonCode, item.params);

/** In English. Gateways of earlier versions send no code. */
export const formatResult = ({ result, resultCode }: { result: string; resultCode?: Reason }): string =>
  formatReason(resultCode ?? result);

/** The form in which traces and the API carry reasons: English text, which every version can show, and the codes in the same order. */
export const describeReasons = (
  reasonCodes: readonly Reason[],
): { reasons: string[]; reasonCodes: readonly Reason[] } => ({
  reasons: reasonCodes.map(formatReason),
  reasonCodes,
});

const FAILURES = catalogue.failure satisfies Record<FailureName, string>;

/** Why a message was quarantined or bounced. `stored` is a failure code, possibly followed by details, or an operator's own text. */
export function failureReason(stored: string): Reason {
  if (Object.hasOwn(FAILURES, stored)) return { code: `failure.${stored}` };
  const [, code = '', detail = ''] = /^([a-z-]+)([:,] .*)$/s.exec(stored) ?? [];
  return Object.hasOwn(FAILURES, code)
    ? reason('result.detail', { failure: { code: `failure.${code}` }, detail })
    : stored;
}

export const formatFailure = (stored: string): string => formatReason(failureReason(stored));

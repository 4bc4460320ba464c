/** Collects what an operator should check about a file, although it can be read. */
import type { Message, Params } from '#domain/kernel/text/message.ts';
import { formatReason, reason } from '#domain/policy/reasons.ts';
import type catalogue from '#locales/en/admin/reasons.json';

type WarningCode = keyof typeof catalogue.importWarning;

export interface ImportWarning {
  /** In English. */
  readonly message: string;
  readonly messageCode: Message;
}

export type Warn = (code: WarningCode, params?: Params) => void;

/** Keeps the first warning of each kind. Its text can use the number of occurrences, as `times`. */
export function createWarningCollector(): { readonly warn: Warn; all(): ImportWarning[] } {
  const byCode = new Map<WarningCode, { params: Params; times: number }>();
  return {
    warn(code, params = {}) {
      const existing = byCode.get(code);
      if (existing) existing.times += 1;
      else byCode.set(code, { params, times: 1 });
    },
    all: () =>
      [...byCode].map(([code, { params, times }]) => {
        const messageCode = reason(`importWarning.${code}`, { ...params, times });
        return { message: formatReason(messageCode), messageCode };
      }),
  };
}

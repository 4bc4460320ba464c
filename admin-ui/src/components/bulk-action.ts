/** Runs an action on each selected row and reports how many succeeded. */

import i18next from 'i18next';
import { isApiError } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';
import { toast } from './toast.tsx';

const FAILURES_SHOWN = 3;

/** Whether the operator has declined a confirmation, and would be asked again for every row. */
function isDeclined(error: unknown): boolean {
  const refusal = isApiError(error) ? error.data?.refusal : null;
  return refusal === 'needs-confirmation' || refusal === 'ends-downgrade';
}

/** A failure does not stop the other rows. If all of them fail, the first error is thrown. Resolves to the successful results. */
export async function runForEach<Row, Result>(
  rows: readonly Row[],
  getName: (row: Row) => string,
  run: (row: Row) => Promise<Result>,
): Promise<Result[]> {
  const { t } = i18next;
  const results: Result[] = [];
  const failures: { name: string; error: unknown }[] = [];
  for (const row of rows) {
    try {
      results.push(await run(row));
    } catch (error) {
      failures.push({ name: getName(row), error });
      if (isDeclined(error)) break;
    }
  }
  if (failures[0] && results.length === 0) throw failures[0].error;
  const summary = t('list.done', { done: results.length, total: rows.length });
  const reasons = failures
    .slice(0, FAILURES_SHOWN)
    .map(({ name, error }) => `${name}: ${errorText(error, t)}`);
  if (rows.length > 1) toast([summary, ...reasons].join(' '), failures.length > 0 ? 'warn' : undefined);
  return results;
}

/** How the cluster commands wait for their gateway. */
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { describeHang } from '#node/platform/runtime/progress.ts';
import { printable } from '../core/output.ts';

export const showWait = (reason: string): void => console.error(printable(`waiting: ${reason}`));

/**
 * Repeats an idempotent call while it fails and the gateway makes progress, and shows why on standard error.
 * `continuationNote` says what becomes of the operation if the command has to give up.
 */
export async function awaitGateway<T>(
  layout: Layout,
  attempt: () => Promise<T>,
  continuationNote: string,
): Promise<T> {
  const { whileGatewayWorks } = await import('#node/admin/server/api/while-gateway-works.ts');
  return whileGatewayWorks(layout, attempt, {
    isTransient: (error) => error instanceof CommandFailed,
    onWait: showWait,
    toHangError: (hang, last) =>
      new CommandFailed(
        [`The gateway ${describeHang(hang)}.`, last?.message, continuationNote].filter(Boolean).join('\n'),
      ),
  });
}

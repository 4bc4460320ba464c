/** Direct access to the event log, for commands that must not depend on the admin API. The ledger is the process that stores the log. */
import { PointInTimeError } from '#node/admin/audit/point-in-time.ts';
import { CommandFailed, noGatewayError } from '#node/admin/client/admin-client.ts';
import { createLedgerClient, type LedgerClient } from '#node/storage/ledger/client.ts';
import type { CommandContext } from './command.ts';

const CONNECT_TIMEOUT_MS = 1000; // Long enough for a restarting ledger, short enough for interactive use.

export async function withLedger<Result>(
  { layout }: CommandContext,
  action: (ledger: LedgerClient) => Promise<Result>,
): Promise<Result> {
  const ledger = createLedgerClient(layout.ledgerSocket, CONNECT_TIMEOUT_MS);
  try {
    return await action(ledger);
  } catch (error) {
    if (error instanceof PointInTimeError)
      throw new CommandFailed(`No such point in the log: ${error.message}.`);
    if ((error as { code?: unknown }).code === 'disconnected') throw noGatewayError(layout);
    throw error;
  } finally {
    ledger.close();
  }
}

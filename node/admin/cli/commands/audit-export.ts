/** `sealgate audit export`, and the description of what an export lacks. */

import { randomUUID } from 'node:crypto';
import type { MissingEvents } from '#node/admin/audit/export-format.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { arg, type CommandContext, command, optionalReason } from '../core/command.ts';
import { withLedger } from '../core/ledger.ts';
import { formatTime, indent, type Lines, plural, printable } from '../core/output.ts';
import { describeSystemUser } from '../core/system-user.ts';

export const exportCommand = command({
  summary: 'Export the whole log, signed, so that others can verify it',
  details: 'The export is itself recorded. If it lacks anything, such as changes made offline, it says so.',
  args: { file: arg('FILE') },
  options: { reason: optionalReason },
  async run(context, { file, reason }) {
    const { exportLog } = await import('#node/admin/audit/export-log.ts');
    await recordExport(context, reason);
    const result = await withLedger(context, async (ledger) =>
      exportLog(ledger, file, await findMissing(context, ledger)),
    );
    context.print(
      result,
      `${result.events} events written to ${file}`,
      `signed ${formatTime(result.exportedAtMs)}, newest event ${result.head}`,
      result.missing.length > 0 && ['The export is INCOMPLETE. It lacks:', formatMissing(result.missing)],
    );
  },
});

/** Prefers the admin API, which authenticates operators. Falls back to the ledger, since a damaged log can keep the API from starting. */
async function recordExport(context: CommandContext, reason: string): Promise<void> {
  const { api, layout, hasOperator } = context;
  if (hasOperator || (await isListening({ path: layout.webSocket }))) {
    await api.logExport.begin.mutate({ reason });
    return;
  }
  const { recordDisclosure } = await import('#node/admin/audit/record-disclosure.ts');
  const fullReason = printable(`${reason} (system user ${describeSystemUser()})`).trim();
  const meta = { requestId: randomUUID(), actor: 'cli', reason: fullReason, atMs: Date.now() };
  await withLedger(context, async (ledger) => {
    await ledger.identity(); // Without a ledger nothing can be exported, so nothing must be recorded.
    await recordDisclosure(
      { ledger, layout },
      { type: 'DataExported', what: 'logExport.begin', about: '' },
      meta,
    );
  });
}

async function findMissing({ layout }: CommandContext, ledger: LedgerPort): Promise<MissingEvents[]> {
  const { findMissingEvents } = await import('#node/admin/features/audit/log-export/missing-events.ts');
  const { createClusterClient } = await import('#node/cluster/administration/client.ts');
  const { createPeerProxyClient } = await import('#node/cluster/peer/peer-proxy-client.ts');
  const cluster = createClusterClient(layout.ledgerSocket);
  const peerProxy = createPeerProxyClient(layout);
  return findMissingEvents({ layout, ledger, cluster, peerProxy }).finally(() => {
    cluster.close();
    peerProxy.close();
  });
}

export function describeMissing(missing: MissingEvents): string {
  switch (missing.kind) {
    case 'no-majority':
      return `any changes on other gateways since ${formatTime(missing.sinceMs)}, because the gateway is without a majority`;
    case 'behind':
      return `${plural(missing.count, 'event')} not yet received from the cluster`;
    case 'absent-gateway':
      return `any changes made offline on ${missing.node}, which is down, cut off or not upgraded`;
    case 'other-gateway':
      return `${plural(missing.count, 'change')} waiting on ${missing.node} to be recorded`;
    case 'offline-changes':
      return `${plural(missing.count, 'change')} made offline and not yet merged`;
    case 'pending-records':
      return `${plural(missing.count, 'action')} waiting to be recorded`;
    case 'diverged-events':
      return `${plural(missing.count, 'diverged event')} that ${missing.node} kept outside the log after a recovery`;
  }
}

export const formatMissing = (missing: readonly MissingEvents[]): Lines =>
  indent('  - ', missing.map(describeMissing));

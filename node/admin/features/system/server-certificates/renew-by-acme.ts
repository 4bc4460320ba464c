/** Runs the ACME orders that are due, and raises alerts for those that fail. */

import { randomUUID } from 'node:crypto';
import type { RecordDeps } from '#node/admin/features/system/host/action-record.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { AcmeError } from '#node/pki/ca/connectors/acme-client.ts';
import type { ConnectorPorts } from '#node/pki/ca/connectors/connector.ts';
import { installCertificate, usesManagedFile } from './install-certificate.ts';
import { type AcmeOrder, orderByAcme, readAcmeOrder, saveAcmeOrder } from './order-by-acme.ts';
import { SERVERS, type ServerName } from './server-certificates-types.ts';

const RENEW_AFTER = 2 / 3; // Of the lifetime: 30 days before a 90-day certificate expires.
const RETRY_MS = 15 * 60_000; // Let's Encrypt allows five failed challenges an hour.
const RETRY_MS_MAX = 12 * 3_600_000;

export type RenewalDeps = RecordDeps & ConnectorPorts;

/** Also null if the operator has since configured other files in `sealgate.yaml`, or removed the server. */
export function activeOrder({ settings, layout }: RecordDeps, server: ServerName): AcmeOrder | null {
  const order = settings[server] ? readAcmeOrder(layout, server) : null;
  return order?.hasIssued && order.problem === '' && !usesManagedFile(settings, layout, server)
    ? null
    : order;
}

async function run(
  deps: RenewalDeps,
  server: ServerName,
  order: AcmeOrder,
  stopped: AbortSignal,
): Promise<void> {
  const { layout, log, nowMs } = deps;
  // An operator may change the order while the CA is processing it.
  const isCurrent = (): boolean => readAcmeOrder(layout, server)?.id === order.id;
  let saved = order;
  try {
    const identity = await orderByAcme(deps, order, stopped);
    if (!isCurrent()) return;
    const fromMs = identity.certificate.validFromDate.getTime();
    const toMs = identity.certificate.validToDate.getTime();
    const dueAtMs = Math.max(Math.round(fromMs + (toMs - fromMs) * RENEW_AFTER), nowMs() + RETRY_MS);
    const reason = `ordered from ${order.directory}`;
    const by = { actor: 'system', reason, requestId: randomUUID(), atMs: nowMs() };
    // Save before installing, which may restart this process.
    saved = { ...order, dueAtMs, hasIssued: true, failures: 0, problem: '' };
    saveAcmeOrder(layout, server, saved);
    await installCertificate(deps, { server, source: 'acme' }, identity, by);
  } catch (error) {
    if (!isCurrent() || (stopped.aborted && saved === order)) return;
    const { message: problem } = error as Error;
    log.error({ server, problem }, 'ACME certificate order failed');
    const retryAtMs =
      error instanceof AcmeError && 'askAtMs' in error.answer ? (error.answer.askAtMs ?? 0) : 0;
    const waitMs = Math.min(Math.max(RETRY_MS * 2 ** order.failures, retryAtMs - nowMs()), RETRY_MS_MAX);
    // If the certificate was issued but could not be installed, do not keep reordering it.
    const dueAtMs = saved === order ? nowMs() + waitMs : saved.dueAtMs;
    saveAcmeOrder(layout, server, { ...saved, dueAtMs, failures: order.failures + 1, problem });
  }
}

export async function renewDue(deps: RenewalDeps, stopped: AbortSignal): Promise<void> {
  for (const server of SERVERS) {
    const order = activeOrder(deps, server);
    if (order && order.dueAtMs <= deps.nowMs() && !stopped.aborted) await run(deps, server, order, stopped);
  }
}

export const renewalAlerts =
  (deps: RecordDeps): AlertSource =>
  () =>
    SERVERS.flatMap((name) => {
      const problem = activeOrder(deps, name)?.problem;
      return problem ? [createAlert('amber', 'acme-failed', { name, problem })] : [];
    });

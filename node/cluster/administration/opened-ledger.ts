/** An open log and its related services, whether embedded or replicated. */
import type { LocalLog } from '#consensus/local-log.ts';
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ClusterAdministration } from './port.ts';

export interface OpenedLedger {
  readonly log: LocalLog;
  /** Like the log's `append`, but only for formats that all gateways of the cluster can read (format-gate.ts). */
  readonly append: LedgerPort['append'];
  readonly cluster: ClusterPort;
  readonly administration: ClusterAdministration;
  /** Other gateways whose signatures appear in the log: node id → raw Ed25519 key. */
  signers(): Readonly<Record<string, Uint8Array>>;
  close(): Promise<void>;
}

/** What the admin server asks about the gateway itself and its processes. */

import type { Seats } from '#domain/users/seats.ts';
import type { LimitRow } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import type { ClusterGlance } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { DirectoryConcern } from '#node/admin/features/users/directory-sync/directory-problems.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import type { ShadowCounts } from '#node/cluster/shadow/counts-file.ts';
import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import type { PipelineState } from '#node/mail/protect/spool/pipeline-state.ts';
import type { ExpiryRow } from '#node/pki/ca/expiries.ts';
import type { HsmState } from '#node/pki/hsm/port.ts';
import type { IgnoredSetting } from '#node/platform/config/settings.ts';
import type { AuthorityConcern } from '#projections/authorities.ts';
import type { WebmailHealth } from './webmail-health.ts';

export interface ProcessStatus {
  readonly name: ProcessName;
  readonly state: 'ready' | 'starting' | 'down';
  /** Since when in this state, if known. */
  readonly sinceMs: number | null;
  /** One line for operators; empty when all is well. */
  readonly detail: string;
}

export interface GatewayStatus {
  readonly node: string;
  readonly hostname: string;
  readonly version: string;
  readonly tryOut: boolean;
  /** Entries of `sealgate.yaml` without an effect, as they were when the page was started. */
  readonly ignoredSettings: readonly IgnoredSetting[];
  readonly processes: readonly ProcessStatus[];
  /** Null: there is none, or its process does not answer, which the list of processes tells. */
  readonly hsm: HsmState | null;
  readonly log: {
    readonly mode: 'single' | 'voter' | 'client';
    /** Position and hash (hex) of the newest event. */
    readonly head: string;
    readonly headHash: string;
    readonly writable: boolean;
    readonly reason: string;
    readonly damagedAt: string | null;
    /** What operators should look at although changes can be made; empty when nothing. */
    readonly notice: string;
  } | null;
  /** Mails accepted and not yet through the line; held ones wait for a key or a person. */
  readonly spool: {
    readonly waiting: number;
    readonly held: number;
    /** Of the held ones: files that cannot be read. */
    readonly damaged: number;
    /** Of the held ones: for a person to decide, or until a key is here. */
    readonly undecided: number;
    readonly freeBytes: number;
    /** With less, no mail is accepted. */
    readonly freeBytesMin: number;
  };
  /** All mails of the queue; the deferred among them have been tried before. */
  readonly queue: { readonly waiting: number; readonly deferred: number; readonly oldestMs: number | null };
  /** What waits, in the line or in hold, for something that is to be mended, by reason; and facts that wait for the log. */
  readonly line: PipelineState;
  /** Certificates and keys that came with mail and wait for an operator; `address`: whose the first one is. */
  readonly undecidedKeys: { readonly count: number; readonly address: string };
  /** What ends soon unless an operator does something: how many, and the first of them. */
  readonly ending: { readonly count: number; readonly name: string; readonly endsAtMs: number } | null;
  /** When the first of each kind ends, or has ended; not of partners. */
  readonly firstEndsMs: Readonly<Partial<Record<ExpiryRow['what'], number>>>;
  /** When this gateway began its newest backup that passed the restore test; null: there is none. */
  readonly backupAtMs: number | null;
  /** Without one, all mail from outside is refused. */
  readonly hasMailDomain: boolean;
  /** The last connection from the addresses of a cloud that did not prove to be from there; null: none in the last hour. */
  readonly cloudDoubt: { readonly server: string; readonly problem: string } | null;
  /** Null: there is no webmail server. */
  readonly webmail: WebmailHealth | null;
  /** Requests of operators that another one has to approve or decline. */
  readonly approvalsWaiting: number;
  /** People with a seat, and the number that operators want to be warned at. */
  readonly seats: Seats;
  /** Directories of the company, where somebody has to see to one. */
  readonly directories: readonly DirectoryConcern[];
  /** Our own certification authorities, where somebody has to see to one. */
  readonly authorities: readonly AuthorityConcern[];
  /** Second copies of accepted mails on other gateways; null outside a cluster. */
  readonly copies: ShadowCounts | null;
  /** For all connections: those that the log sets, whatever `sealgate.yaml` says. */
  readonly limits: readonly LimitRow[];
  readonly listeners: readonly { name: string; address: string; port: number; zone: 'inside' | 'outside' }[];
  /** null on a gateway on its own, and while the ledger does not answer. */
  readonly cluster: ClusterGlance | null;
  /** What the alarm sources of other topics say. */
  readonly topicAlarms: readonly Alert[];
}

export interface StatusService {
  /** `quietly`: no connection is made to the gateway's own ports, where it would be counted and traced. */
  status(how?: { readonly quietly: boolean }): Promise<GatewayStatus>;
}

/**
 * Requests to `protect` to issue proofs of delivery, because `send` has no signing key. They are sealed to `protect`, and share
 * the folder of the reports to sign, so they count as unfinished mail for backups and clusters.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ContentDigest, DeliveryStatement } from '#domain/mail/delivery-proof.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { replaceStreamed } from '#node/platform/files/write-streamed.ts';
import { syncFolderEntries } from '#node/storage/spool/folder-sync.ts';
import { sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import { isQueueId } from './queue-header.ts';

const SUFFIX = '.proof';

type Folders = Pick<Layout, 'queueReports' | 'spoolPublicKey'>;

/** A storage format, so fields may only be added. */
export interface ProofRequest {
  /** As the pipeline sealed it (node/mail/pipeline/content/sealed-evidence.ts). */
  readonly evidence: string;
  /** All recipients of the copy, including those without a proof, whom the reply may name. */
  readonly recipients: readonly string[];
  readonly deliveries: readonly ObservedDelivery[];
  /** The message's id, if the request's own id does not begin with it. */
  readonly spoolId?: string | undefined;
}

export interface ObservedDelivery {
  readonly recipient: string;
  readonly delivery: DeliveryStatement['delivery'];
  readonly handedOver: ContentDigest | null;
}

export const sealProofRequest = ({ spoolPublicKey }: Folders, request: ProofRequest): string =>
  sealToPublicKey(readFileSync(spoolPublicKey), Buffer.from(JSON.stringify(request))).toString('base64url');

export const proofRequestPath = ({ queueReports }: Pick<Layout, 'queueReports'>, id: string): string =>
  join(queueReports, `${id}${SUFFIX}`);

/** Durable once it resolves. An earlier request with this id stays as it is. Rejects with a file system error. */
export async function storeProofRequest(layout: Folders, id: string, sealed: string): Promise<void> {
  if (!isQueueId(id)) throw new Error('invalid id of a proof request');
  mkdirSync(layout.queueReports, { recursive: true, mode: FOLDER_MODE });
  const path = proofRequestPath(layout, id);
  if (!existsSync(path)) await replaceStreamed(path, [Buffer.from(sealed)]);
  await syncFolderEntries(layout.queueReports);
}

export function listProofRequests({ queueReports }: Pick<Layout, 'queueReports'>): string[] {
  const names = existsSync(queueReports) ? readdirSync(queueReports) : [];
  return names.flatMap((name) => (name.endsWith(SUFFIX) ? [name.slice(0, -SUFFIX.length)] : []));
}

export function removeProofRequest(layout: Pick<Layout, 'queueReports'>, id: string): void {
  rmSync(proofRequestPath(layout, id), { force: true });
}

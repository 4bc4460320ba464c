/** Revokes many certificates of our own authorities, a hundred events at a time; the lists are issued by the caller. */

import { BATCH_EVENTS_MAX } from '#consensus/event-log.ts';
import { authorityDecider, authorityStream } from '#domain/pki/certificates/authority.ts';
import {
  certificateDecider,
  certificateStream,
  type RevocationReason,
} from '#domain/pki/certificates/certificate.ts';
import {
  appendSurely,
  type CommandMeta,
  draftOf,
  errorCode,
  RETRIES_MAX,
} from '#node/storage/ledger/execute.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { CaPorts } from './ca-ports.ts';
import { readAuthority } from './own-authority.ts';

export async function revokeMany(
  ports: Pick<CaPorts, 'ledger'>,
  certificates: readonly KnownCertificate[],
  reason: RevocationReason,
  meta: CommandMeta,
): Promise<void> {
  const byAuthority = Map.groupBy(certificates, ({ authorityId }) => authorityId ?? '');
  for (const [authorityId, all] of byAuthority) {
    for (let from = 0; from < all.length; from += BATCH_EVENTS_MAX - 1) {
      const part = all.slice(from, from + BATCH_EVENTS_MAX - 1);
      const requestId = `${meta.requestId}|${authorityId}|${part[0]?.facts.serial}`;
      await revokePart(ports, authorityId, part, reason, { ...meta, requestId });
    }
  }
}

async function revokePart(
  ports: Pick<CaPorts, 'ledger'>,
  authorityId: string,
  certificates: readonly KnownCertificate[],
  reason: RevocationReason,
  meta: CommandMeta,
): Promise<void> {
  const at = meta.atMs;
  const stream = authorityStream(authorityId);
  const revoked = { type: 'CertificateRevoked', reason, at } as const;
  for (let attempt = 0; ; attempt++) {
    const own = await readAuthority(ports, authorityId);
    const serials = certificates.map(({ facts: { serial, notAfter } }) => ({ serial, notAfter }));
    const listed = own && authorityDecider.decide({ type: 'RevokeSerials', serials, reason, at }, own.state);
    const events = listed?.kind === 'accepted' ? listed.events : [];
    const drafts = [
      ...events.map((event, i) => draftOf(authorityDecider, stream, event, meta, i)),
      ...certificates.map(({ facts }, i) =>
        draftOf(certificateDecider, certificateStream(facts.sha256), revoked, meta, i + 1),
      ),
    ];
    try {
      await appendSurely(ports.ledger, drafts, { stream, version: own?.version ?? 0 });
      return;
    } catch (error) {
      if (errorCode(error) !== 'version-conflict' || attempt >= RETRIES_MAX) throw error;
    }
  }
}

/**
 * Merges what was learnt about external users from their messages and from key servers. Whatever the other side recorded
 * about the same key stands, except that a revocation by its owner always counts.
 */
import type { NewEvent } from '#consensus/event-log.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { certificateDecider } from '#domain/pki/certificates/certificate.ts';
import { partnerKeyDecider } from '#domain/pki/keys/partner-key.ts';
import { type PartnerEvent, partnerDecider } from '#domain/pki/partners/partner.ts';
import { type MergeLog, type MergeRule, replayCommand } from './merge-rule.ts';

const KINDS = [
  'CertificateImported',
  'CertificateTrusted',
  'PartnerCapabilitiesLearnt',
  'PartnerKeyImported',
  'PartnerKeyUpdated',
  'PartnerKeyTrusted',
  'PartnerKeyRevoked',
];

export const partnerKeyMergeRule: MergeRule = {
  journalShare: () => 1 / 4,
  accepts: (change) =>
    change.every(({ kind, stream }) => KINDS.includes(kind) && stream === change[0].stream),

  async merge(change, log) {
    const [first] = change;
    const { stream, atMs: at } = first;
    for (const address of extractAddresses(first)) if (await log.isErased(address)) return [];
    if (first.kind === 'PartnerCapabilitiesLearnt') return replayCapabilities(first, log);
    if ((await log.concurrentEvents(stream)).length > 0) {
      const revocation = change.find(({ kind }) => kind === 'PartnerKeyRevoked');
      return revocation
        ? replayCommand(log, partnerKeyDecider, revocation, { type: 'RevokePartnerKey', at })
        : [];
    }
    // These two need the key, whose import was dropped if its address has been erased.
    if (first.kind === 'CertificateTrusted')
      return replayCommand(log, certificateDecider, first, { type: 'TrustCertificate', at });
    if (first.kind === 'PartnerKeyTrusted')
      return replayCommand(log, partnerKeyDecider, first, { type: 'TrustPartnerKey', at });
    return change;
  },
};

function extractAddresses({ payload }: NewEvent): readonly string[] {
  const { address, addresses = [] } = parseCanonicalJson(payload) as {
    address?: string;
    addresses?: string[];
  };
  return address === undefined ? addresses : [address];
}

/** The decider keeps the announcement that was signed last. */
async function replayCapabilities(source: NewEvent, log: MergeLog): Promise<NewEvent[]> {
  const event = decodeEvent<PartnerEvent>(partnerDecider, source);
  if (event.type !== 'PartnerCapabilitiesLearnt') return [];
  return replayCommand(log, partnerDecider, source, { ...event, type: 'LearnCapabilities' });
}

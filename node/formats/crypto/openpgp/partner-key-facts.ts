/** The facts about a partner's OpenPGP key that the event log records. */
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { PartnerKeyDetails } from '#domain/pki/keys/partner-key.ts';
import type { OpenPgpKeyDescription } from './public-key.ts';

export function toPartnerKeyDetails(key: OpenPgpKeyDescription): PartnerKeyDetails {
  return {
    publicKey: toBase64Url(key.publicKey),
    addresses: key.addresses,
    userIds: key.userIds,
    createdAt: key.createdAtMs,
    expiresAt: key.expiresAtMs,
    usages: key.usages,
  };
}

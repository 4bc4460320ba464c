/**
 * Encryption makes a mail a third larger: what a cloud would refuse for its size then is refused before it is encrypted, so that
 * its sender learns at once.
 */
import { type CloudWays, placeOf } from '#domain/mail/cloud/cloud-ways.ts';
import type { Protector } from './protector.ts';

const TAKEN_BYTES_MAX = 112 * 1024 * 1024; // Of Exchange Online, for mail that comes in from elsewhere; others take less.
const GROWTH = 1.37; // Base64 with its line ends (RFC 2045 §6.8).

export function withinClouds(protector: Protector, ways: CloudWays | undefined): Protector {
  if (!ways) return protector;
  return async (version, group, recipients) => {
    const passesCloud = group.recipients.some(({ address }) => placeOf(address, ways) !== null);
    const sizeBytes = version.octets.sizeBytes * (group.copy.protection.encrypt ? GROWTH : 1);
    if (passesCloud && sizeBytes > TAKEN_BYTES_MAX)
      return { failure: 'message-too-large', detail: 'larger than the cloud takes it when it is encrypted' };
    return protector(version, group, recipients);
  };
}

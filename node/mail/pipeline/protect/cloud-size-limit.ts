/** Bounces a message that a cloud provider would reject for its size once it is encrypted. */

import { type CloudRouting, findCloudDestination } from '#domain/mail/cloud/cloud-routes.ts';
import type { Protector } from '#node/mail/pipeline/contracts/rewritten-mail.ts';

const CLOUD_SIZE_BYTES_MAX = 112 * 1024 * 1024; // Exchange Online's limit for external mail. Other providers allow less.

const BASE64_EXPANSION = 1.37; // Base64 including line endings (RFC 2045 §6.8).

/**
 * Encryption adds a third to the size. A message that the cloud provider would then reject is bounced beforehand, so
 * that its sender finds out immediately.
 */
export function withCloudSizeLimit(protector: Protector, routing: CloudRouting | undefined): Protector {
  if (!routing) return protector;
  return async (version, group, recipients) => {
    const passesCloud =
      group.copy.route === undefined &&
      group.recipients.some(({ address }) => findCloudDestination(address, routing) !== null);
    const sizeBytes = version.octets.sizeBytes * (group.copy.protection.encrypt ? BASE64_EXPANSION : 1);
    if (passesCloud && sizeBytes > CLOUD_SIZE_BYTES_MAX)
      return {
        failure: 'message-too-large',
        detail: 'exceeds the size limit of the cloud provider once encrypted',
      };
    return protector(version, group, recipients);
  };
}

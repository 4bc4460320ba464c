/**
 * Merges new upload links. Each has its own stream, which both sides can create only for the same message. Revoking a link
 * needs a majority, because it would still work on the other side.
 */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type UploadLinkEvent, uploadLinkDecider } from '#domain/partners/contact/upload-link.ts';
import { type MergeRule, replayCommand } from './merge-rule.ts';

export const uploadLinkMergeRule: MergeRule = {
  accepts: ([event, ...rest]) => rest.length === 0 && event.kind === 'UploadLinkCreated',

  async merge([source], log) {
    const event = decodeEvent<UploadLinkEvent>(uploadLinkDecider, source);
    if (event.type !== 'UploadLinkCreated') return [];
    if ((await log.isErased(event.owner)) || (await log.isErased(event.issuedTo))) return [];
    return replayCommand(log, uploadLinkDecider, source, { ...event, type: 'CreateUploadLink' });
  },
};

/** Adds an upload link to each external recipient's copy, if the subject has the command for it. */

import { firstValue } from '#domain/formats/mime/header.ts';
import { removeCommands } from '#domain/formats/mime/subject.ts';
import type { PlannedMail, Version } from '#domain/mail/stages.ts';
import { type BodyNotice, textsWithNotice, withBodyNotice } from '#domain/mail/status/body-notice.ts';
import { parseContentChunks, withContent } from '../content/content.ts';
import type { PipelinePorts } from '../contracts/ports.ts';
import { type FactsResponse, keysByAddress } from '../contracts/requests.ts';

/** Returns the text to add for each recipient. A recipient who gets no copy now gets no link either. */
export async function requestUploadLinks(
  message: PlannedMail,
  facts: FactsResponse,
  getCommands: (recipient: string) => ReadonlySet<string>,
  { callMain }: Pick<PipelinePorts, 'callMain'>,
): Promise<ReadonlyMap<string, BodyNotice>> {
  const { author: sender, subject, isSealed, isEncrypted, isSigned, isCalendar } = message.facts;
  if (sender === null || !message.wordsGiven.some((word) => word === facts.uploadCommand)) return new Map();
  const recipientKeys = keysByAddress(facts);
  const recipients = message.plans
    .filter(({ recipient, copies }) => copies.some(({ deliverTo }) => deliverTo === recipient))
    .map(({ recipient }) => recipient)
    .filter((recipient) => recipientKeys.get(recipient)?.isInternal === false);
  const [first] = recipients;
  if (first === undefined) return new Map();
  const { octets, entity } = message;
  const isUnmodifiable = isSealed || isEncrypted || isSigned || isCalendar;
  const areAdded = !isUnmodifiable && textsWithNotice(octets, entity, { text: '' }, 'top').length > 0;
  const notices = await callMain('uploadLinks', {
    spoolId: message.header.spoolId,
    sender,
    recipients,
    areAdded,
    subject: removeCommands(subject, getCommands(first)),
    messageId: firstValue(entity.header, 'message-id') ?? '',
  });
  return areAdded ? notices : new Map();
}

export function withUploadLink(version: Version, notice: BodyNotice, scratch: string): Version {
  const pieces = withBodyNotice(version.octets, version.entity, notice, 'top');
  return pieces ? withContent(version, parseContentChunks(pieces, scratch)) : version;
}

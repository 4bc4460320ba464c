/**
 * What rules may ask about a mail itself, read from its header and structure.
 */

import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { markedWords, subjectForRules } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { AttachmentFacts } from '#domain/policy/facts.ts';
import { carriedFiles } from './carried-files.ts';
import { isMeetingRequest } from './meeting-request.ts';
import { isAutomatic, isFromList } from './notice.ts';
import { protectionsIn } from './protection-kind.ts';
import { fileBytes, separateFiles } from './separate-files.ts';

export interface MailProperties {
  readonly subject: string;
  /** What the subject has in braces or square brackets; commands only if the rule set defines them. */
  readonly markedWords: readonly string[];
  readonly sizeBytes: number;
  readonly attachments: readonly AttachmentFacts[];
  readonly filesBytes: number;
  readonly priority: 'high' | 'normal' | 'low';
  readonly sensitivity: 'personal' | 'private' | 'company-confidential' | null;
  /** By structure, anywhere in the mail; `opaque` S/MIME without a type counts as encrypted. */
  readonly isEncrypted: boolean;
  readonly isSigned: boolean;
  readonly isCalendar: boolean;
  readonly messageId: string | null;
  /** Made by a program (RFC 3834) or sent by a list. */
  readonly isAutomatic: boolean;
  readonly isFromList: boolean;
}

export function propertiesOf(octets: Octets, entity: MimeEntity): MailProperties {
  const { header } = entity;
  const subject = subjectForRules(header);
  const kinds = new Set(protectionsIn(octets, entity).map((found) => found.kind));
  return {
    subject,
    markedWords: markedWords(subject),
    sizeBytes: octets.sizeBytes,
    attachments: carriedFiles(octets, entity),
    filesBytes: separateFiles(entity).reduce((sum, file) => sum + fileBytes(file), 0),
    priority: priorityOf(header),
    sensitivity: sensitivityOf(header),
    isEncrypted: kinds.has('encrypted') || kinds.has('opaque') || kinds.has('inline-encrypted'),
    isSigned: kinds.has('signed') || kinds.has('inline-signed'),
    isCalendar: isMeetingRequest(octets, entity),
    messageId: firstValue(header, 'message-id'),
    isAutomatic: isAutomatic(header),
    isFromList: isFromList(header),
  };
}

/** Importance (RFC 2156 §5.3.4) before the fields of old programs: X-Priority 1–5, X-MSMail-Priority, Priority. */
function priorityOf(header: Header): MailProperties['priority'] {
  const value = ['importance', 'x-priority', 'x-msmail-priority', 'priority']
    .map((name) => firstValue(header, name)?.toLowerCase() ?? '')
    .find((text) => text !== '');
  if (value === undefined) return 'normal';
  if (/^(?:high|urgent|[12]\b)/.test(value)) return 'high';
  return /^(?:low|non-urgent|[45]\b)/.test(value) ? 'low' : 'normal';
}

/** RFC 2156 §5.3.5 */
export function sensitivityOf(header: Header): MailProperties['sensitivity'] {
  const value = firstValue(header, 'sensitivity')?.toLowerCase();
  // Not every mailer uses the RFC's spelling.
  if (/^(?:(?:company|organi[sz]ation)[-_ ]?)?confidential$/.test(value ?? '')) return 'company-confidential';
  return value === 'personal' || value === 'private' ? value : null;
}

/** The properties of a message that rules can test, read from its header and structure. */

import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodeSubjectLeniently, findCommandCandidates } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { withContextWords } from '#domain/policy/commands/status-tag-words.ts';
import type { AttachmentFacts } from '#domain/policy/facts.ts';
import { isAutomatic, isFromList } from './notices/notice.ts';
import { estimateFileBytes, findSeparableFiles } from './separate-files.ts';
import { collectAttachmentFacts } from './structure/attachment-facts.ts';
import { isMeetingRequest } from './structure/meeting-request.ts';
import { findProtections } from './structure/protection-kind.ts';
import { isReplyOrForward } from './thread-keys.ts';

export interface MessageProperties {
  readonly subject: string;
  /** The subject's words in braces or square brackets. They are commands only if the rule set defines them. */
  readonly commandCandidates: readonly string[];
  readonly sizeBytes: number;
  readonly attachments: readonly AttachmentFacts[];
  readonly filesBytes: number;
  readonly priority: 'high' | 'normal' | 'low';
  readonly sensitivity: 'personal' | 'private' | 'company-confidential' | null;
  /** Determined by structure, anywhere in the message. `opaque` S/MIME without a type counts as encrypted. */
  readonly isEncrypted: boolean;
  readonly isSigned: boolean;
  readonly isCalendar: boolean;
  readonly messageId: string | null;
  /** Generated automatically (RFC 3834). */
  readonly isAutomatic: boolean;
  readonly isFromList: boolean;
}

export function extractMessageProperties(
  octets: Octets,
  entity: MimeEntity,
  passwordCommands: readonly string[] = [],
): MessageProperties {
  const { header } = entity;
  const subject = decodeSubjectLeniently(header);
  const kinds = new Set(findProtections(octets, entity).map((protection) => protection.kind));
  return {
    subject,
    commandCandidates: withContextWords(
      findCommandCandidates(subject),
      subject,
      isReplyOrForward(header),
      passwordCommands,
    ),
    sizeBytes: octets.sizeBytes,
    attachments: collectAttachmentFacts(octets, entity),
    filesBytes: findSeparableFiles(entity).reduce((sum, file) => sum + estimateFileBytes(file), 0),
    priority: parsePriority(header),
    sensitivity: parseSensitivity(header),
    isEncrypted: kinds.has('encrypted') || kinds.has('opaque') || kinds.has('inline-encrypted'),
    isSigned: kinds.has('signed') || kinds.has('inline-signed'),
    isCalendar: isMeetingRequest(octets, entity),
    messageId: firstValue(header, 'message-id'),
    isAutomatic: isAutomatic(header),
    isFromList: isFromList(header),
  };
}

/** Importance (RFC 2156 §5.3.4) takes precedence over the legacy fields X-Priority (1–5), X-MSMail-Priority and Priority. */
function parsePriority(header: Header): MessageProperties['priority'] {
  const value = ['importance', 'x-priority', 'x-msmail-priority', 'priority']
    .map((name) => firstValue(header, name)?.toLowerCase() ?? '')
    .find((text) => text !== '');
  if (value === undefined) return 'normal';
  if (/^(?:high|urgent|[12]\b)/.test(value)) return 'high';
  return /^(?:low|non-urgent|[45]\b)/.test(value) ? 'low' : 'normal';
}

/** RFC 2156 §5.3.5 */
export function parseSensitivity(header: Header): MessageProperties['sensitivity'] {
  const value = firstValue(header, 'sensitivity')?.toLowerCase();
  // Not every mailer uses the RFC's spelling.
  if (/^(?:(?:company|organi[sz]ation)[-_ ]?)?confidential$/.test(value ?? '')) return 'company-confidential';
  return value === 'personal' || value === 'private' ? value : null;
}

/** The steps of `rewriteVersion` that add or remove header fields, apart from the subject and the status. */

import { getDomain } from '#domain/formats/address/address.ts';
import { fieldsNamed, textField } from '#domain/formats/mime/header.ts';
import { CONFIRM_HEADER } from '#domain/mail/confirmation-code.ts';
import { addConversationReference } from '#domain/mail/conversation-reference.ts';
import { ENCRYPT_HEADER } from '#domain/mail/encrypt-header.ts';
import { deleteFields } from '#domain/mail/headers/rewrite.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { delegateField } from '#domain/mail/status/delegate-mark.ts';
import { CONVERSATION_MARK } from '#domain/policy/planning/conversation-marks.ts';
import { withEdits } from '#node/mail/pipeline/content/content.ts';
import { type CopyContext, keepsCommands } from './copy-context.ts';

/** Bcc is removed from our users' mail whatever the rules say, as Postfix does (RFC 5322 §3.6.3, §3.6.6). */
export const withoutBcc = (version: MessageVersion, { isIncoming }: CopyContext): MessageVersion =>
  isIncoming ? version : withoutFields(version, 'Bcc', 'Resent-Bcc');

export const withoutCommandFields = (version: MessageVersion, context: CopyContext): MessageVersion =>
  keepsCommands(context) ? version : withoutFields(version, ENCRYPT_HEADER, CONFIRM_HEADER);

export function withAutocrypt(version: MessageVersion, { copy, autocrypt }: CopyContext): MessageVersion {
  if (!autocrypt || copy.untouched) return version;
  // Thunderbird would offer the OpenPGP key in place of showing the S/MIME status.
  if (copy.protection.encrypt === 'smime') return version;
  // Keep a field from the author's own client: there must not be two.
  if (fieldsNamed(version.entity.header, 'autocrypt').length > 0) return version;
  return withField(version, autocrypt);
}

/** Lets the gateway recognise our users' replies to a message that it decrypted. */
export function withConversationReference(
  version: MessageVersion,
  { copy, message, conversation, allRecipientsInternal }: CopyContext,
): MessageVersion {
  if (!allRecipientsInternal || !version.isUnwrapped) return version;
  if (!conversation || !(conversation.marks & CONVERSATION_MARK.encrypted)) return version;
  const domain = getDomain(copy.deliverTo);
  const edits = addConversationReference(version.entity.header, conversation, domain, message.header.spoolId);
  return withEdits(version, edits);
}

export const withDelegateField = (version: MessageVersion, { copy }: CopyContext): MessageVersion =>
  copy.deputyFor === undefined || copy.isSameUser
    ? version
    : withField(version, delegateField(copy.deputyFor));

/** Each of the rule's edits applies to the result of the previous one. */
export function withRuleEdits(version: MessageVersion, { copy }: CopyContext): MessageVersion {
  let edited = version;
  for (const edit of copy.headerEdits) {
    edited =
      edit.kind === 'delete'
        ? withoutFields(edited, edit.name)
        : withField(edited, textField(edit.name, edit.value));
  }
  return edited;
}

/** TLS-Required would let an approved relay ignore the recipient domain's TLS policy (RFC 8689 §4.2.2). */
export const withoutTlsOptOut = (version: MessageVersion, { copy }: CopyContext): MessageVersion =>
  copy.protection.encrypt === 'tls' ? withoutFields(version, 'TLS-Required') : version;

const withField = (version: MessageVersion, bytes: Uint8Array): MessageVersion =>
  withEdits(version, [{ kind: 'append', bytes }]);

function withoutFields(version: MessageVersion, ...names: readonly string[]): MessageVersion {
  const edits = names.flatMap((name) => deleteFields(version.entity.header, name.toLowerCase()));
  return withEdits(version, edits);
}

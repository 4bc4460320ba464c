/** The steps that turn a received message into one outgoing copy, in order. */

import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import { unpackCopy } from '#node/mail/pipeline/content/winmail.ts';
import { withConversionNotice } from './body-notices.ts';
import { withAttachedFiles, withRepairedMime, withStripping } from './copy-content.ts';
import { createCopyContext, type RewritePorts, type RewriteSettings } from './copy-context.ts';
import {
  withAutocrypt,
  withConversationReference,
  withDelegateField,
  withoutBcc,
  withoutCommandFields,
  withoutTlsOptOut,
  withRuleEdits,
} from './copy-header.ts';
import { chooseStatus, withoutForgedStatus, withStatusFields } from './copy-status.ts';
import { withSubject } from './copy-subject.ts';
import { withoutSignatures } from './remove-signatures.ts';
import { withVisibleStatus } from './visible-status.ts';

export async function rewriteVersion(
  group: CopyGroup,
  message: PlannedMail,
  settings: RewriteSettings,
  ports: RewritePorts,
): Promise<MessageVersion> {
  const context = createCopyContext(group, message, settings, ports);
  const { copy, isIncoming, allRecipientsInternal, unpackWinmail, language } = context;

  let version = withStripping(group.version, context);
  version = withRepairedMime(version, context);
  version = unpackCopy(version, { copy, isIncoming, allRecipientsInternal, setting: unpackWinmail });
  const entityWithSignatures = version.entity;
  if (copy.verify?.removeSignature) version = withoutSignatures(version);
  version = withVisibleStatus(version, copy.verify);
  version = withConversionNotice(version, language);

  const status = await chooseStatus(version, context);
  version = withoutBcc(version, context);
  version = withoutForgedStatus(version, status, context);
  version = withoutCommandFields(version, context);
  version = withSubject(version, entityWithSignatures, status, context);
  version = withAutocrypt(version, context);
  version = await withStatusFields(version, status, context);
  version = withConversationReference(version, context);
  version = withDelegateField(version, context);
  version = withRuleEdits(version, context);
  version = withoutTlsOptOut(version, context);

  return withAttachedFiles(version, context);
}

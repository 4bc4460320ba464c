/** The steps of `rewriteVersion` that decide whose status a copy carries, and write its status fields. */

import type { MessageVersion } from '#domain/mail/stages.ts';
import { stripForgedFields } from '#domain/mail/status/forged-status.ts';
import { buildStatusEdits, hasGatewayStatus } from '#domain/mail/status/status.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import { withEdits } from '#node/mail/pipeline/content/content.ts';
import type { CopyContext } from './copy-context.ts';
import { detachKeyFiles } from './detach-key-files.ts';

export interface StatusChoice {
  /** The message arrived with a valid status from our upstream gateway. */
  readonly hasUpstream: boolean;
  /** That status stands, because this gateway has decrypted nothing more. */
  readonly keepsUpstream: boolean;
  /** How this gateway reports its own status, or null if it adds none. */
  readonly own: Copy['verify'];
}

export async function chooseStatus(version: MessageVersion, context: CopyContext): Promise<StatusChoice> {
  const hasUpstream = context.isIncoming && (await hasUpstreamStatus(version, context));
  const keepsUpstream = hasUpstream && !version.isUnwrapped;
  return { hasUpstream, keepsUpstream, own: keepsUpstream ? null : context.copy.verify };
}

/** A resubmitted message still has the status of the first attempt. */
export function withoutForgedStatus(
  version: MessageVersion,
  { hasUpstream }: StatusChoice,
  { isIncoming, isResubmitted }: CopyContext,
): MessageVersion {
  if (!isIncoming && !isResubmitted) return version;
  return withEdits(version, stripForgedFields(version.entity, hasUpstream));
}

/** Adds this gateway's status in place of any from upstream. Key files are detached here, because the status names them. */
export async function withStatusFields(
  version: MessageVersion,
  { own, hasUpstream }: StatusChoice,
  { message, isIncoming, detachKeys, language, ports }: CopyContext,
): Promise<MessageVersion> {
  if (!own) return version;
  let cleaned = hasUpstream ? withEdits(version, stripForgedFields(version.entity)) : version;
  if (detachKeys && isIncoming && message.from !== null)
    cleaned = await detachKeyFiles(cleaned, message.from, ports.callMain);
  const edits = await buildStatusEdits({
    entity: cleaned.entity,
    verdict: cleaned.verdict,
    removedKeyFiles: cleaned.removedKeyFiles,
    conversions: cleaned,
    spoolId: message.header.spoolId,
    language,
    mac: (data) => ports.keys.mac({ purpose: 'status-header', data }),
  });
  return withEdits(cleaned, edits);
}

/** Whether the message has a status from our upstream gateway (docs/guides/hybrid.md). On other listeners, any status is forged. */
async function hasUpstreamStatus(version: MessageVersion, { message, ports }: CopyContext): Promise<boolean> {
  const { settings, keys } = ports;
  if (!settings?.upstreamGatewayListeners.includes(message.header.session.listener)) return false;
  return hasGatewayStatus(version.entity.header, (data) => keys.mac({ purpose: 'status-header', data }));
}

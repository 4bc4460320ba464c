/** What the steps of `rewriteVersion` know about the copy that they rewrite. */

import type { SmallFile } from '#domain/formats/mime/attach-files.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { MarkedConversation } from '#domain/mail/conversation-reference.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import { requestedKeyKinds } from '#domain/policy/commands/key-commands.ts';
import type { Copy } from '#domain/policy/planning/plan.ts';
import type { UnpackWinmail } from '#domain/policy/rules/rule-set.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';

export type RewritePorts = Pick<PipelinePorts, 'callMain'> & {
  readonly keys: Pick<PipelinePorts['keys'], 'mac'>;
  /** Absent in a dry run, where there is no upstream gateway. */
  readonly settings?: Pick<PipelinePorts['settings'], 'upstreamGatewayListeners' | 'hostname'>;
};

export interface RewriteSettings {
  /** The subject commands (written in braces), in lower case. */
  readonly commands: ReadonlySet<string>;
  /** The Autocrypt field with the author's key, or null. */
  readonly autocrypt: Uint8Array | null;
  /** Applies only if a status is added, because the recipient must be informed. */
  readonly detachKeys: boolean;
  /** The recipient's mail client has its own key, so content that the gateway cannot decrypt is not a problem. */
  readonly clientHasKey?: boolean;
  /** All recipients are our own users. */
  readonly allRecipientsInternal?: boolean;
  readonly unpackWinmail?: UnpackWinmail;
  readonly conversation?: MarkedConversation;
  /** The language of the status. */
  readonly language: Language;
  /** The files to attach. */
  readonly files: readonly SmallFile[];
}

export interface CopyContext extends RewriteSettings {
  readonly copy: Copy;
  readonly message: PlannedMail;
  readonly ports: RewritePorts;
  readonly allRecipientsInternal: boolean;
  readonly isIncoming: boolean;
  readonly isResubmitted: boolean;
}

export function createCopyContext(
  group: CopyGroup,
  message: PlannedMail,
  settings: RewriteSettings,
  ports: RewritePorts,
): CopyContext {
  return {
    ...settings,
    copy: group.copy,
    message,
    ports,
    allRecipientsInternal: settings.allRecipientsInternal ?? false,
    isIncoming: message.facts.zone === 'outside',
    isResubmitted: isResubmitted(message, group),
  };
}

/** The recipient resubmitted the message for decryption: it comes from inside, but its content is untrusted. */
export const isResubmitted = ({ facts }: PlannedMail, { version, copy }: CopyGroup): boolean =>
  facts.zone === 'inside' &&
  (version.isUnwrapped || (copy.verify !== null && version.verdict.layers.length > 0));

/** Commands stay in internal mail, so that they still apply if a colleague forwards it. External senders' commands do not. */
export function keepsCommands({ copy, message, isIncoming, allRecipientsInternal }: CopyContext): boolean {
  if (copy.isJournal) return true;
  if (isIncoming || !allRecipientsInternal || !copy.untouched) return false;
  return requestedKeyKinds(message.facts.commands).length === 0;
}

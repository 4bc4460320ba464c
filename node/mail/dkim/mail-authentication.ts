/** The pipeline's interface to DKIM, SPF, DMARC and ARC: checks incoming messages, and signs or seals outgoing copies. */

import { isListenerChecked } from '#domain/mail/dkim/mail-checks.ts';
import type { ParsedMail, ReceivedMessage } from '#domain/mail/stages.ts';
import { findBrowserOrigin } from '#domain/mail/structure/verdict.ts';
import type { AuthenticationResults } from '#domain/policy/mail-authentication.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { QueueCopy } from '#node/storage/queue/queue-writer.ts';
import { createSealedScratch, type SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { type AlignedSignature, findAlignedSignature } from './aligned-signature.ts';
import { checkMessageAuthentication } from './check-mail.ts';
import { type OutgoingCopy, type SigningPorts, signOrSealCopy } from './outgoing-copy.ts';
import type { MailSigning } from './signing-key.ts';

/** The copies of one message share this much memory while they wait for their signatures. Larger ones wait in a file. */
const MESSAGE_MEMORY_BYTES = 6 * 1024 * 1024;
const COPY_MEMORY_BYTES_MIN = 1024 * 1024;

export interface MailAuthentication {
  /** Returns null if checks are disabled for the message's listener. */
  check(message: ReceivedMessage): Promise<AuthenticationResults | null>;
  findAlignedSignature(message: ParsedMail, from: string): Promise<AlignedSignature>;
  /** Adds DKIM signatures or an ARC seal. The results read from the storage given to `onScratch`, which the caller must close. */
  signOrSeal(
    copies: readonly OutgoingCopy[],
    onScratch: (scratch: SealedScratch) => void,
  ): Promise<readonly QueueCopy[]>;
}

export interface AuthenticationPorts extends SigningPorts {
  readonly fetch: Pick<FetchPort, 'resolveRecords'>;
  readonly signing: () => Promise<MailSigning> | MailSigning;
}

export function createMailAuthentication(ports: AuthenticationPorts): MailAuthentication {
  const { signing, fetch, hostname } = ports;
  return {
    async check(message) {
      const { zone, listener } = message.header.session;
      // A message written in a browser comes from no mail server, so SPF and DMARC would report it as forged.
      if (zone !== 'outside' || findBrowserOrigin(message.header.session) !== null) return null;
      const { checks, signers } = await signing();
      if (!isListenerChecked(checks, listener)) return null;
      const checked = await checkMessageAuthentication(message, hostname, fetch);
      return checks.seals && checks.sealer === null ? { ...checked, sealers: Object.keys(signers) } : checked;
    },
    findAlignedSignature: (message, from) => findAlignedSignature(message, from, fetch),
    async signOrSeal(copies, onScratch) {
      const signingConfig = await signing();
      const memoryBytes = Math.max(COPY_MEMORY_BYTES_MIN, MESSAGE_MEMORY_BYTES / copies.length);
      function createScratch(): SealedScratch {
        const scratch = createSealedScratch(ports.scratch, memoryBytes);
        onScratch(scratch);
        return scratch;
      }
      return Promise.all(copies.map((copy) => signOrSealCopy(copy, signingConfig, ports, createScratch)));
    },
  };
}

/** The pipeline's interface to DKIM, SPF, DMARC and ARC: checks incoming messages, and signs or seals outgoing copies. */

import { isListenerChecked, NO_CHECKS } from '#domain/mail/dkim/mail-checks.ts';
import type { ParsedMail, ReceivedMessage } from '#domain/mail/stages.ts';
import { findBrowserOrigin } from '#domain/mail/structure/verdict.ts';
import type { AuthenticationResults } from '#domain/policy/mail-authentication.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { QueueCopy, QueueWriter } from '#node/storage/queue/queue-writer.ts';
import { createSealedScratch, type SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { type AlignedSignature, findAlignedSignature } from './aligned-signature.ts';
import { checkMessageAuthentication } from './check-mail.ts';
import { finishCopy, type OutgoingCopy, type SigningPorts } from './outgoing-copy.ts';
import type { MailSigning } from './signing-key.ts';

/** The copies of one message share this much memory while they wait for their signatures. Larger ones wait in a file. */
const MESSAGE_MEMORY_BYTES = 6 * 1024 * 1024;
const COPY_MEMORY_BYTES_MIN = 1024 * 1024;

export interface MailAuthentication {
  /** Returns null if checks are disabled for the message's listener. */
  check(message: ReceivedMessage): Promise<AuthenticationResults | null>;
  findAlignedSignature(message: ParsedMail, from: string): Promise<AlignedSignature>;
  /** Adds the storage that the results use to `scratches`, for the caller to close. */
  finish(copies: readonly OutgoingCopy[], scratches: SealedScratch[]): Promise<readonly QueueCopy[]>;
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
    async finish(copies, scratches) {
      const signingConfig = await signing();
      const memoryBytes = Math.max(COPY_MEMORY_BYTES_MIN, MESSAGE_MEMORY_BYTES / copies.length);
      function createScratch(): SealedScratch {
        const scratch = createSealedScratch(ports.scratch, memoryBytes);
        scratches.push(scratch);
        return scratch;
      }
      return Promise.all(copies.map((copy) => finishCopy(copy, signingConfig, ports, createScratch)));
    },
  };
}

type FinishCopies = (copies: readonly OutgoingCopy[]) => Promise<readonly QueueCopy[]>;

/** Wraps a queue writer so that each copy is signed or sealed first. */
export const createSigningQueue = (
  queue: Pick<QueueWriter, 'write'>,
  { finish }: Pick<MailAuthentication, 'finish'>,
): { write(copies: readonly OutgoingCopy[]): Promise<void> } => ({
  async write(copies) {
    const scratches: SealedScratch[] = [];
    const finishCopies: FinishCopies = (unfinished) => finish(unfinished, scratches);
    try {
      const finished = await finishCopies(copies);
      await queue.write(
        await Promise.all(finished.map((copy, i) => withFollowUps(copy, copies[i], finishCopies))),
      );
    } finally {
      for (const scratch of scratches) scratch.close();
    }
  },
});

/** Signs follow-up messages now, because the process that queues them later has no signing key. */
async function withFollowUps(
  copy: QueueCopy,
  outgoing: OutgoingCopy | undefined,
  finish: FinishCopies,
): Promise<QueueCopy> {
  if (!outgoing?.followedBy) return copy;
  const followUps = (await finish(outgoing.followedBy)).map(({ header, chunks }) => ({
    header,
    mail: Buffer.concat([...chunks]).toString('base64'),
  }));
  // biome-ignore lint/suspicious/noThenProperty: a field of the queue format, and never a function
  return { ...copy, header: { ...copy.header, then: followUps } };
}

const CACHE_TTL_MS = 1000;

/**
 * Caches the signing configuration for a second, so that it is not requested per message. `load` returns null if it is
 * unchanged.
 */
export function createSigningCache(
  load: (version: string) => Promise<MailSigning | null>,
): () => Promise<MailSigning> | MailSigning {
  let cached: MailSigning | null = null;
  let pending: Promise<MailSigning> | null = null;
  let freshUntilMs = 0;
  const refresh = async (): Promise<MailSigning> => {
    try {
      cached = (await load(cached?.version ?? '')) ?? cached ?? NO_SIGNERS;
      freshUntilMs = performance.now() + CACHE_TTL_MS;
      return cached;
    } finally {
      pending = null;
    }
  };
  return () => {
    if (cached && performance.now() < freshUntilMs) return cached;
    pending ??= refresh();
    return pending;
  };
}

const NO_SIGNERS: MailSigning = { version: '', checks: NO_CHECKS, signers: {} };
